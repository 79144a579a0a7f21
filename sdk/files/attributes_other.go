//go:build !linux && !windows

package files

import "io/fs"

func localStamp(fs.FileInfo) uint64 { return 0 }

func isLocalHidden(fs.FileInfo) bool { return false }
