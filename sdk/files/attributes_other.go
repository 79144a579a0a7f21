//go:build !linux && !windows

package files

import (
	"io/fs"
	"time"
)

func localStamp(fs.FileInfo) uint64 { return 0 }

func isLocalHidden(fs.FileInfo) bool { return false }

// LocalChangeTime is the [Location.ChangeTime] of files that package os describes.
func LocalChangeTime(fs.FileInfo) time.Time { return time.Time{} }

func linkCount(fs.FileInfo) int { return 0 }
