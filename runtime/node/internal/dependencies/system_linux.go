package dependencies

import (
	"errors"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/fairlead-io/fairlead/internal/lib/mounttable"
	"github.com/fairlead-io/fairlead/internal/lib/procscan"
)

// isMounted reports whether path is a mount point. It blocks if the file system hangs.
func isMounted(path string) (bool, error) {
	// Unlike stat, statfs is not answered from a cache, and it triggers an automount.
	var info syscall.Statfs_t
	err := syscall.Statfs(path, &info)
	for errors.Is(err, syscall.EINTR) {
		err = syscall.Statfs(path, &info)
	}
	if err != nil {
		return false, err
	}
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return false, err
	}
	mounts, err := mounttable.Read(mounttable.Path)
	return slices.ContainsFunc(mounts, func(m mounttable.Entry) bool { return m.Point == path && m.Type != "autofs" }), err
}

// hasLiveMember ignores zombies, which a container's init process may never reap.
func hasLiveMember(group int) bool {
	pids, _ := procscan.PIDs()
	return slices.ContainsFunc(pids, func(pid int) bool {
		of, err := syscall.Getpgid(pid)
		return err == nil && of == group && procscan.Stat(pid).Alive()
	})
}

// mountIDs identifies the mounts on a path. It does not block.
func mountIDs(path string) (ids string) {
	mounts, _ := mounttable.Read(mounttable.Path) // isMounted reports the error
	for _, m := range mounts {
		if m.Point == path {
			ids += " " + m.ID
		}
	}
	return ids
}
