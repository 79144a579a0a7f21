package main

import (
	"path/filepath"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/mounttable"
)

// onShare reports whether a directory is on a network or FUSE file system. It does not block.
func onShare(directory, mountinfo string) bool {
	table, _ := mounttable.Read(mountinfo) // the file does not exist on every system
	isUNC := strings.HasPrefix(filepath.VolumeName(directory), `\\`)
	return isUNC || table.At(table.Resolve(directory)).IsShare()
}
