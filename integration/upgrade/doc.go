// Package upgrade tests upgrades from released versions to the current one: node by node and back from
// the supported releases, and all at once from the older ones. It builds the released versions from the
// repository's history. TestStoredDataOfEveryReleaseOpensIntact builds none, and reads the archives in
// testdata/stored.
package upgrade
