//go:build linux || darwin

package spooldir

import "golang.org/x/sys/unix"

// Space returns how many bytes this process may still write to dir, and the size of its file
// system. ok is false if that is unknown.
func Space(dir string) (free, total uint64, ok bool) {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil || s.Blocks == 0 {
		return 0, 0, false
	}
	return s.Bavail * uint64(s.Bsize), s.Blocks * uint64(s.Bsize), true
}
