//go:build !linux

package filesum

import "io/fs"

// fileVersionOf returns false, so that the checksum is computed at every start.
func fileVersionOf(fs.FileInfo) (fileVersion, bool) { return fileVersion{}, false }
