package mounttable

import (
	"os"
	"path"
	"slices"
	"strings"
)

var (
	// shareTypes lists the network file systems, apart from FUSE.
	shareTypes = []string{"nfs", "nfs4", "cifs", "smb3", "smbfs", "9p", "afs", "ceph", "lustre", "beegfs", "gfs2", "ocfs2"}
	// localTypes lists the file systems that never wait for a server.
	localTypes = []string{"ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "tmpfs", "overlay"}
)

// maxLinks limits the symbolic links that Resolve follows in a row.
const maxLinks = 8

// IsShare reports whether the mount is a network or FUSE file system.
func (m Mount) IsShare() bool {
	kind, _, _ := strings.Cut(m.Type, ".")
	return kind == "fuse" || slices.Contains(shareTypes, kind)
}

// Table lists mounts in the order in which they were mounted.
type Table []Entry

// Points returns the mount points.
func (t Table) Points() (points []string) {
	for _, e := range t {
		points = append(points, e.Point)
	}
	return points
}

// At returns the mount that contains a clean, absolute path, or the zero Entry.
func (t Table) At(name string) (at Entry) {
	for _, e := range t {
		if contains(e.Point, name) && len(e.Point) >= len(at.Point) {
			at = e
		}
	}
	return at
}

// Resolve follows the symbolic links in an absolute path, which need not exist. It stops at the first
// file system that is not local, because that could block.
func (t Table) Resolve(name string) string {
	resolved, _ := t.resolve(path.Clean(name), maxLinks)
	return resolved
}

func (t Table) resolve(name string, links int) (resolved string, local bool) {
	if name == path.Dir(name) {
		return name, slices.Contains(localTypes, t.At(name).Type)
	}
	dir, local := t.resolve(path.Dir(name), links)
	name = path.Join(dir, path.Base(name))
	if !local || !slices.Contains(localTypes, t.At(name).Type) {
		return name, false
	}
	target, err := os.Readlink(name)
	if err != nil || links == 0 {
		return name, true
	}
	if path.IsAbs(target) {
		dir = "/"
	}
	return t.resolve(path.Join(dir, target), links-1)
}

// Innermost returns the longest mount point that contains a clean, absolute path, or "".
func Innermost(name string, points []string) (innermost string) {
	for _, point := range points {
		if contains(point, name) && len(point) > len(innermost) {
			innermost = point
		}
	}
	return innermost
}

func contains(point, name string) bool {
	return name == point || strings.HasPrefix(name, strings.TrimSuffix(point, "/")+"/")
}
