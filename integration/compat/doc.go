// Package compat checks that the current tree still offers what the latest release did. It compares
// the tree with recordings, and needs neither the release's programs nor the repository's history.
//
// TestGoAPI compares the packages that the README offers for import with the file in testdata/api,
// using apidiff. It follows aliases into other packages, including internal ones; see
// testdata/apicheck. Accepted differences are listed, with their reasons, in
// testdata/apidiff-allowed.txt.
//
// TestSurface compares commands, flags, configuration keys, HTTP routes, JSON fields, metrics and
// exit codes with the file in testdata/surface. It builds its own fairlead program, and needs
// nothing in bin/. TestAdapterKeys compares the properties of the adapters in bin/ with the same file.
// Accepted removals are listed in testdata/surface-allowed.txt.
//
// After adding a release, record it, and delete the files of the previous one:
//
//	go test ./integration/compat -run TestRecordings -record VERSION
//
// With FAIRLEAD_FULL_SUITE=1, TestRecordings builds the release and confirms its recordings.
package compat
