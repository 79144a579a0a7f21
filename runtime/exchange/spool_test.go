package exchange

import (
	"os"
	"path/filepath"
	"testing"
)

// The spool may be a mount point, which cannot be removed, so it must be emptied in place.
func TestSpoolIsEmptiedAndNotReplaced(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "spool")
	for _, left := range []string{"1/part", "lost+found/part"} {
		if err := os.MkdirAll(filepath.Join(dir, left), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	// Holding the directory open prevents its inode number from being reused.
	open, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = open.Close() })
	before, err := open.Stat()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := OpenSpool(dir, 1); err != nil {
		t.Fatal(err)
	}
	after, err := os.Stat(dir)
	if err != nil {
		t.Fatal(err)
	}
	if !os.SameFile(before, after) {
		t.Error("the directory was replaced; want the same one")
	}
	left, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if len(left) != 1 || left[0].Name() != "lost+found" {
		t.Errorf("left in the spool: %v, want only lost+found", left)
	}
}
