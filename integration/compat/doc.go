// Package compat checks that the current tree still offers everything that a released version did.
//
// TestGoAPI compares the exported Go API with each release, using apidiff and the repository's
// history. It follows aliases into other packages, including internal ones; see testdata/apicheck.
// Accepted differences are listed, with their reasons, in testdata/apidiff-allowed.txt.
//
// TestSurface compares commands, flags, configuration keys, HTTP routes, JSON fields, metrics and
// exit codes with the files in testdata/surface, and needs no history.
//
// Both tests check every release in internal/testkit/released. After adding one there, record its surface
// and commit the new file:
//
//	go test ./integration/compat -run TestSurface -record VERSION
package compat
