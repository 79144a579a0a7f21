package main

import (
	"fmt"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// refreshAttributes makes the client of a share fetch a file's attributes from the server. The
// next stat sees the result, including any error.
func refreshAttributes(path string) {
	var unused unix.Statx_t
	_ = unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW|unix.AT_STATX_FORCE_SYNC, unix.STATX_BASIC_STATS, &unused)
}

// onDisk reports whether a file is on a block device. Network and FUSE file systems have major
// device number 0.
func onDisk(info os.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && unix.Major(uint64(stat.Dev)) != 0 //nolint:unconvert // the type differs between architectures
}

// cacheOf returns how long the kernel caches the size of a changing file in directory, or 0 if
// unknown.
func cacheOf(directory string) time.Duration {
	var stat unix.Stat_t
	if unix.Stat(directory, &stat) != nil {
		return 0
	}
	mounts, err := os.Open("/proc/self/mountinfo")
	if err != nil {
		return 0
	}
	defer mounts.Close()
	return attributeCache(mounts, fmt.Sprintf("%d:%d", unix.Major(uint64(stat.Dev)), unix.Minor(uint64(stat.Dev)))) //nolint:unconvert // the type differs between architectures
}
