// Package upgrade tests rolling upgrades and downgrades between released versions and the
// current one, under traffic. It builds the released versions from the repository's history.
// TestStoredDataOfEveryReleaseOpensIntact builds none, and reads the archives in testdata/stored.
package upgrade
