package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

// mounted returns a mount check with fake mount tables, and a function that writes them.
func mounted(t *testing.T) (m *mount, says func(file *string, format string, args ...any)) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	m = newMount(dir)
	m.fstab, m.mountinfo = filepath.Join(t.TempDir(), "fstab"), filepath.Join(t.TempDir(), "mountinfo")
	return m, func(file *string, format string, args ...any) {
		t.Helper()
		if err := os.WriteFile(*file, fmt.Appendf(nil, format, args...), 0o600); err != nil {
			t.Fatal(err)
		}
		m.device = 0 // simulate a device change
	}
}

const rootMount = "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n"

func TestDetectsUnmountAfterStart(t *testing.T) {
	m, says := mounted(t)
	says(&m.mountinfo, "%s30 22 0:44 / %s rw - cifs //server/share rw\n", rootMount, m.directory)
	if err := m.check(); err != nil {
		t.Fatal(err)
	}
	says(&m.mountinfo, rootMount)
	for range 2 {
		if err := m.check(); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "mounted on "+m.directory) {
			t.Errorf("unmounted: %v, want Disconnected with the mount point", err)
		}
	}
	says(&m.mountinfo, "%s31 22 0:45 / %s rw - cifs //server/share rw\n", rootMount, m.directory)
	if err := m.check(); err != nil {
		t.Errorf("mounted again: %v", err)
	}
}

func TestDetectsMissingFstabMountAtStart(t *testing.T) {
	for options, missed := range map[string]bool{"defaults,_netdev": true, "noauto,user": false} {
		m, says := mounted(t)
		says(&m.mountinfo, rootMount)
		says(&m.fstab, "# shares\n/dev/sda1 / ext4 defaults 0 1\n//server/share %s cifs %s 0 0\n", m.directory, options)
		if err := m.check(); sdk.IsDisconnected(err) != missed {
			t.Errorf("%s: %v, want an error: %t", options, err, missed)
		}
	}
}

// With create_directories, the port would otherwise create it in the empty mount point.
func TestDirectoryIsNotCreatedOnUnmountedFileSystem(t *testing.T) {
	m, says := mounted(t)
	says(&m.mountinfo, rootMount)
	says(&m.fstab, "//server/share %s cifs defaults 0 0\n", m.directory)
	m.directory = filepath.Join(m.directory, "out", "today")
	if err := m.check(); !sdk.IsDisconnected(err) {
		t.Errorf("%v, want Disconnected", err)
	}
}

func TestDetectsUnmountBeforeFirstUse(t *testing.T) {
	m, says := mounted(t)
	selfBind := fmt.Sprintf("%s29 22 8:1 %[2]s %[2]s rw - ext4 /dev/sda1 rw\n", rootMount, m.directory)
	says(&m.mountinfo, "%s30 29 0:44 / %s rw - cifs //server/share rw\n", selfBind, m.directory)
	m.remember()
	for _, table := range []string{rootMount, selfBind} {
		says(&m.mountinfo, "%s", table)
		if err := m.check(); !sdk.IsDisconnected(err) {
			t.Errorf("got %v, want Disconnected with this table:\n%s", err, table)
		}
	}
	f := &folder{directory: m.directory, mount: m}
	if _, err := f.Stat(t.Context(), m.directory+"/a.csv"); err == nil || errors.Is(err, os.ErrNotExist) {
		t.Errorf("stat: %v; the file must not count as gone", err)
	}
	if f.Mkdir(t.Context(), m.directory+"/done") == nil {
		t.Error("created a directory in the empty mount point")
	}
}

func TestSymlinkCanBeRetargetedOffItsMount(t *testing.T) {
	m, says := mounted(t)
	share := m.directory
	m.directory = filepath.Join(t.TempDir(), "link")
	retarget := func(to string) error {
		_ = os.Remove(m.directory)
		if err := os.Symlink(to, m.directory); err != nil {
			t.Fatal(err)
		}
		return m.check()
	}
	says(&m.mountinfo, "%s30 22 0:44 / %s rw - cifs //server/share rw\n", rootMount, share)
	if err := retarget(share); err != nil {
		t.Fatal(err)
	}
	says(&m.mountinfo, rootMount)
	for _, to := range []string{share, share + "/missing"} {
		if err := retarget(to); !sdk.IsDisconnected(err) {
			t.Errorf("link to %s: got %v, want Disconnected", to, err)
		}
	}
	if err := retarget(t.TempDir()); err != nil {
		t.Errorf("link to a local directory: %v", err)
	}
}
