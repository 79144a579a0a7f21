package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/mounttable"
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

// cacheWarning returns a warning if a share caches file sizes for longer than stable_for, or ""
// otherwise.
func cacheWarning(directory string, held, cached time.Duration) string {
	if held == 0 || held >= cached {
		return ""
	}
	return fmt.Sprintf("the mount of %s caches file sizes for %v, but stable_for is %v, so a file that is still being written can look complete; set stable_for to %v or more, or mount with a shorter actimeo",
		directory, cached, held, cached)
}

// nfsCache is the default time for which NFS caches the attributes of a changing file (acregmin
// in nfs(5)).
const nfsCache = 3 * time.Second

// attributeCache returns how long the mount with this device number (major:minor) caches the
// size of a changing file, according to a mountinfo file (proc(5)). It returns 0 for anything
// but NFS and SMB.
func attributeCache(mountinfo io.Reader, device string) time.Duration {
	for _, m := range mounttable.Parse(mountinfo) {
		if m.Device != device {
			continue
		}
		switch m.Type {
		case "nfs", "nfs4":
			return cacheOption(m.Options, nfsCache, "acregmin")
		case "cifs", "smb3":
			return cacheOption(m.Options, 0, "actimeo", "acregmax")
		}
		return 0
	}
	return 0
}

// cacheOption returns the duration of the first mount option with one of the names.
func cacheOption(options string, otherwise time.Duration, names ...string) time.Duration {
	for option := range strings.SplitSeq(options, ",") {
		name, value, _ := strings.Cut(option, "=")
		if name == "noac" {
			return 0
		}
		for _, want := range names {
			if seconds, err := time.ParseDuration(value + "s"); name == want && err == nil {
				return seconds
			}
		}
	}
	return otherwise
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
