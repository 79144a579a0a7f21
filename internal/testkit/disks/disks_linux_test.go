package disks

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCutLosesOnlyWhatWasNotSynced(t *testing.T) {
	Each(t, func(t *testing.T, d *Disk) {
		path := func(name string) string { return filepath.Join(d.Dir, name) }
		for range 2 {
			must(t, os.WriteFile(path("synced"), []byte("kept"), 0o600))
			must(t, d.Sync())
			must(t, os.Rename(path("synced"), path("renamed")))
			must(t, os.WriteFile(path("unsynced"), []byte("lost"), 0o600))
			d.Cut(t)
			if data, err := os.ReadFile(path("synced")); string(data) != "kept" {
				t.Errorf("the synced file has %q (%v)", data, err)
			}
			if left, _ := filepath.Glob(path("*")); len(left) != 1 {
				t.Errorf("got %v, want only the synced file", left)
			}
		}
	})
}

func TestMountKeepsTheFiles(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "old"), []byte("kept"), 0o600))
	New(t, Ext4, dir).Cut(t)
	if data, err := os.ReadFile(filepath.Join(dir, "old")); string(data) != "kept" {
		t.Errorf("got %q (%v)", data, err)
	}
}

// This calls only the check, so that a bug in it cannot shut anything down.
func TestOtherFileSystemsAreRefused(t *testing.T) {
	own, other := New(t, Ext4, t.TempDir()), New(t, Ext4, t.TempDir())
	for dir, isOwn := range map[string]bool{own.Dir: true, other.Dir: false, t.TempDir(): false} {
		f, err := os.Open(dir)
		must(t, err)
		defer f.Close()
		if err := checkImage(f, own.image); (err == nil) != isOwn {
			t.Errorf("%s: got the error %v", dir, err)
		}
	}
}
