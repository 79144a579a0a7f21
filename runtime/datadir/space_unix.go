//go:build linux || darwin

package datadir

import "golang.org/x/sys/unix"

// onDifferentDisks reports whether two directories are known to be on different file systems.
func onDifferentDisks(a, b string) bool {
	var first, second unix.Stat_t
	if unix.Stat(a, &first) != nil || unix.Stat(b, &second) != nil {
		return false
	}
	return first.Dev != second.Dev
}
