//go:build unix

package durable

import (
	"io/fs"
	"os"
	"syscall"
)

// copyAccess gives f the owner and mode of another file.
func copyAccess(f *os.File, from fs.FileInfo) error {
	if stat, ok := from.Sys().(*syscall.Stat_t); ok {
		// Only root can give a file away. Other users become its owner, and keep the group if they may.
		if f.Chown(int(stat.Uid), int(stat.Gid)) != nil {
			_ = f.Chown(-1, int(stat.Gid))
		}
	}
	return f.Chmod(from.Mode().Perm())
}
