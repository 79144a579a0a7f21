package files

import (
	"io/fs"
	"syscall"
	"time"
)

// localStamp returns the creation time of a file that package os describes.
func localStamp(info fs.FileInfo) uint64 {
	data, ok := info.Sys().(*syscall.Win32FileAttributeData)
	if !ok {
		return 0
	}
	return uint64(data.CreationTime.Nanoseconds())
}

func isLocalHidden(info fs.FileInfo) bool {
	data, ok := info.Sys().(*syscall.Win32FileAttributeData)
	return ok && data.FileAttributes&(syscall.FILE_ATTRIBUTE_HIDDEN|syscall.FILE_ATTRIBUTE_SYSTEM) != 0
}

// LocalChangeTime is the [Location.ChangeTime] of files that package os describes.
func LocalChangeTime(info fs.FileInfo) time.Time {
	data, ok := info.Sys().(*syscall.Win32FileAttributeData)
	if !ok {
		return time.Time{}
	}
	return time.Unix(0, data.CreationTime.Nanoseconds())
}

func linkCount(fs.FileInfo) int { return 0 }
