package files

import (
	"io/fs"
	"syscall"
	"time"
)

// localStamp combines the inode and change time of a file that package os describes.
func localStamp(info fs.FileInfo) uint64 {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0
	}
	return stat.Ino<<32 ^ uint64(stat.Ctim.Nano())
}

func isLocalHidden(fs.FileInfo) bool { return false }

// LocalChangeTime is the [Location.ChangeTime] of files that package os describes.
func LocalChangeTime(info fs.FileInfo) time.Time {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return time.Time{}
	}
	return time.Unix(0, stat.Ctim.Nano())
}

// linkCount returns the number of names of a file that package os describes, or 0 if it is unknown.
func linkCount(info fs.FileInfo) int {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0
	}
	return int(stat.Nlink)
}
