// Package lib groups general helpers for files, processes, networks and text.
//
// The rule for its packages: they import nothing else of Fairlead.
package lib
