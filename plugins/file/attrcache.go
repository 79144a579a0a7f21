package main

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// Network file system clients cache sizes, times and names: NFS for up to a minute, SMB for a
// second, others for arbitrary periods. Decisions about deleting a file or whether a message
// arrived must bypass that cache.

// freshStat is os.Lstat without the attribute cache.
func freshStat(path string) (os.FileInfo, error) { return fresh(path, os.Lstat) }

// fresh stats a path. Unless the file is on a local disk, it refreshes the attribute cache and
// stats again.
func fresh(path string, look func(path string) (os.FileInfo, error)) (os.FileInfo, error) {
	info, err := look(path)
	if err == nil && onDisk(info) {
		return junctionAsLink(path, info), nil
	}
	if errors.Is(err, os.ErrNotExist) && isLocalDirectory(filepath.Dir(path)) {
		return nil, err
	}
	// Refresh the directory first, which revalidates its cached names.
	refreshAttributes(filepath.Dir(path))
	refreshAttributes(path)
	return look(path)
}

func isLocalDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && onDisk(info)
}

// junctionAsLink reports a Windows junction or mount point as a symbolic link. Package os reports it
// as an irregular file, which could not be an endpoint's directory.
func junctionAsLink(path string, info os.FileInfo) os.FileInfo {
	if info.Mode()&os.ModeIrregular != 0 {
		if target, err := os.Stat(path); err == nil && target.IsDir() {
			return files.Info{Base: info.Name(), Modified: info.ModTime(), Type: os.ModeSymlink}
		}
	}
	return info
}
