package groups

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/mounttable"
	"github.com/fairlead-io/fairlead/runtime/host"
)

// mount is a mounted file system.
type mount struct{ point, kind, source string }

// remoteKinds lists the network file system types, apart from FUSE.
var remoteKinds = []string{"nfs", "nfs4", "cifs", "smb3", "smbfs", "9p", "afs", "ceph", "lustre", "beegfs", "gfs2", "ocfs2"}

func (m mount) isShare() bool {
	return slices.Contains(remoteKinds, m.kind) || m.kind == "fuse" || strings.HasPrefix(m.kind, "fuse.")
}

func (m mount) String() string { return fmt.Sprintf("%s (%s, %s)", m.point, m.kind, m.source) }

// networkShares returns the network shares that the endpoints' absolute path properties refer
// to. It reads only the mount table, because accessing a path could block.
func networkShares(endpoints []host.Endpoint) (names []string) {
	list, err := os.Open(mounttable.Path)
	if err != nil {
		return nil // not Linux
	}
	defer list.Close()
	mounts := readMounts(list)
	for _, e := range endpoints {
		for _, value := range e.Properties {
			path, ok := value.(string)
			if !ok || !filepath.IsAbs(path) {
				continue
			}
			if m := mountAt(mounts, filepath.Clean(path)); m.isShare() && !slices.Contains(names, m.String()) {
				names = append(names, m.String())
			}
		}
	}
	slices.Sort(names)
	return names
}

// mountAt returns the file system that contains the path: the last one mounted at the longest
// matching mount point.
func mountAt(mounts []mount, path string) (at mount) {
	for _, m := range mounts {
		inside := m.point == "/" || path == m.point || strings.HasPrefix(path, m.point+"/")
		if inside && len(m.point) >= len(at.point) {
			at = m
		}
	}
	return at
}

// readMounts reads a mountinfo file; see proc_pid_mountinfo(5).
func readMounts(r io.Reader) (mounts []mount) {
	for _, m := range mounttable.Parse(r) {
		if m.Type != "" && m.Source != "" {
			mounts = append(mounts, mount{point: m.Point, kind: m.Type, source: m.Source})
		}
	}
	return mounts
}
