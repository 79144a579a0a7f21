package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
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
	return &mount{directory: directory, fstab: mounttable.Fstab, mountinfo: mounttable.Path}
}

// remember records the current mounts, so that check also notices an unmount before its first call.
func (m *mount) remember() *mount {
	m.initial = m.mounted()
	return m
}

func (m *mount) mounted() []string {
	mounts, _ := mounttable.Read(m.mountinfo) // the file does not exist on every system
	return mounts.Points()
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
	table, _ := os.ReadFile(m.mountinfo) // unlike mounted, this includes directories that are bound onto themselves
	point, want := mounttable.Parse(bytes.NewReader(table)).At(at).Point, m.point
	if !dangling && mounttable.Innermost(at, []string{want}) == "" {
		want = "" // a symbolic link was retargeted
	}
	if configured := mounttable.Innermost(at, mounttable.Configured(m.fstab)); len(configured) > len(want) {
		want = configured
	}
	if initial := mounttable.Innermost(at, m.initial); initial != "" && !slices.Contains(m.mounted(), initial) {
		want, point = initial, ""
	}
	if len(want) > len(point) {
		return sdk.Disconnected(fmt.Errorf("the file system of directory %s is unavailable: nothing is mounted on %s", m.directory, want))
	}
	m.device, m.point = device, point
	return nil
}
