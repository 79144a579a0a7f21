package main

import (
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// refreshAttributes makes the client of a share fetch a file's attributes from the server. The
// next stat sees the result, including any error.
func refreshAttributes(path string) {
	var unused unix.Statx_t
	_ = unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW|unix.AT_STATX_FORCE_SYNC, unix.STATX_BASIC_STATS, &unused)
}

// refreshName makes an NFS client ask which file has a name. After a rename, it assumes that it has
// moved the file that it knew, even if another had taken its place. Linking a directory always
// fails, but only after a lookup of the new name that bypasses the cache.
func refreshName(path string) { _ = unix.Link(filepath.Dir(path), path) }

// onDisk reports whether a file is on a block device. Network and FUSE file systems have major
// device number 0.
func onDisk(info os.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && unix.Major(uint64(stat.Dev)) != 0 //nolint:unconvert // the type differs between architectures
}

// dropListing makes the client of a share read a directory from the server. NFS 3 compares only
// timestamps, so it would miss a change in the same clock tick as the last, until the next change.
func dropListing(dir *os.File) {
	if info, err := dir.Stat(); err == nil && !onDisk(info) {
		_ = unix.Fadvise(int(dir.Fd()), 0, 0, unix.FADV_DONTNEED)
	}
}
