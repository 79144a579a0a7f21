package main

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/mounttable"
	"github.com/fairlead-io/fairlead/sdk"
)

// An empty mount point looks like a directory whose files have all been deleted, and files
// written there are hidden when the file system is mounted again.

// mount checks that a directory is on the expected file system: the one listed in /etc/fstab, or
// the one it was on earlier.
type mount struct {
	directory string
	// fstab and mountinfo are the paths of the system's mount tables (fstab(5), proc(5)).
	fstab, mountinfo string
	// initial has the mount points from when the endpoint was opened.
	initial []string

	mu     sync.Mutex
	device uint64 // at the last successful check; 0 before the first
	point  string // mount point of device
}

func newMount(directory string) *mount {
	return &mount{directory: directory, fstab: "/etc/fstab", mountinfo: mounttable.Path}
}

// remember records the current mounts, so that check also notices an unmount before its first call.
func (m *mount) remember() *mount {
	m.initial = m.mounted()
	return m
}

func (m *mount) mounted() (points []string) {
	mounts, _ := mounttable.Read(m.mountinfo) // the file does not exist on every system
	for _, entry := range mounts {
		points = append(points, entry.Point)
	}
	return points
}

// check returns an [sdk.Disconnected] error if the file system is not mounted. It reads the
// mount tables only when the directory's device changes.
func (m *mount) check() error {
	if err := checkVolume(m.directory); err != nil {
		return err
	}
	if m.compare() == nil {
		return nil
	}
	_, _ = os.Stat(m.directory + "/.") // the dot triggers an automount that has expired
	return m.compare()
}

// compare checks the directory's current file system against the expected one.
func (m *mount) compare() error {
	// A missing directory might be created in the empty mount point, so check its nearest existing
	// parent.
	there, dangling := m.directory, false
	device, known := deviceOf(there)
	for ; !known; device, known = deviceOf(there) {
		if there == filepath.Dir(there) {
			return nil // the caller's own operation will report the problem
		}
		_, err := os.Lstat(there)
		there, dangling = filepath.Dir(there), !errors.Is(err, fs.ErrNotExist)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if device == m.device {
		return nil
	}
	at, err := filepath.EvalSymlinks(there)
	if err != nil {
		return nil //nolint:nilerr // as above
	}
	at += strings.TrimPrefix(m.directory, there)
	point, want := mountPointOf(at, mountPoints(m.mountinfo, 4)), m.point
	if !dangling && mountPointOf(at, []string{want}) == "" {
		want = "" // a symbolic link was retargeted
	}
	if configured := mountPointOf(at, mountPoints(m.fstab, 1)); len(configured) > len(want) {
		want = configured
	}
	if initial := mountPointOf(at, m.initial); initial != "" && !slices.Contains(m.mounted(), initial) {
		want, point = initial, ""
	}
	if len(want) > len(point) {
		return sdk.Disconnected(fmt.Errorf("the file system of directory %s is unavailable: nothing is mounted on %s", m.directory, want))
	}
	m.device, m.point = device, point
	return nil
}

// mountPointOf returns the innermost mount point that contains path.
func mountPointOf(path string, points []string) (innermost string) {
	for _, point := range points {
		inside := path == point || strings.HasPrefix(path, strings.TrimSuffix(point, "/")+"/")
		if inside && len(point) > len(innermost) {
			innermost = point
		}
	}
	return innermost
}

// mountPoints returns the mount points in the given field of a mount table. It omits noauto
// entries, which are allowed to be unmounted.
func mountPoints(name string, field int) (points []string) {
	file, err := os.Open(name)
	if err != nil {
		return nil // the file does not exist on every system
	}
	defer file.Close()
	for lines := bufio.NewScanner(file); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) <= field || strings.HasPrefix(fields[0], "#") {
			continue
		}
		if field == 1 && len(fields) > 3 && slices.Contains(strings.Split(fields[3], ","), "noauto") {
			continue
		}
		if point := unescapePoint(fields[field]); filepath.IsAbs(point) {
			points = append(points, filepath.Clean(point))
		}
	}
	return points
}

// unescapePoint decodes octal escapes such as \040 in a mount point.
func unescapePoint(text string) string {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] == '\\' && i+3 < len(text) {
			if n, err := strconv.ParseUint(text[i+1:i+4], 8, 8); err == nil {
				b.WriteByte(byte(n))
				i += 3
				continue
			}
		}
		b.WriteByte(text[i])
	}
	return b.String()
}
