// Package compat checks that the current tree still offers everything that a released version did.
// It compares the tree with recordings of every release in internal/testkit/released, and needs
// neither the releases' programs nor the repository's history.
//
// TestGoAPI compares the exported Go API with the files in testdata/api, using apidiff. It follows
// aliases into other packages, including internal ones; see testdata/apicheck. Accepted differences
// are listed, with their reasons, in testdata/apidiff-allowed.txt. The test also refuses names, fields
// and methods that runtime/ has gained since the latest release, unless they are in an internal/
// folder or listed in testdata/new-exports.txt.
//
// TestSurface compares commands, flags, configuration keys, HTTP routes, JSON fields, metrics and
// exit codes with the files in testdata/surface. It builds its own fairlead program, and needs
// nothing in bin/. TestAdapterKeys compares the properties of the adapters in bin/ with the same files.
//
// After adding a release, record it and commit the new files. VERSION may be "all".
//
//	go test ./integration/compat -run TestRecordings -record VERSION
//
// With FAIRLEAD_FULL_SUITE=1, TestRecordings builds every release and confirms its recordings.
package compat
