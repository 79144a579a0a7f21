// Package upgrade tests rolling upgrades and downgrades between released versions and the
// current one, under traffic. It builds the released versions from the repository's history.
package upgrade
