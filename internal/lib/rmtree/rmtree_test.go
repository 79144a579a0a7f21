package rmtree

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestRemovesReadOnlyDirectories(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a")
	inner := filepath.Join(dir, "b")
	err := errors.Join(os.MkdirAll(inner, 0o700), os.WriteFile(filepath.Join(inner, "file"), nil, 0o400),
		os.Chmod(inner, 0), os.Chmod(dir, 0o500), Remove(dir))
	if _, left := os.Lstat(dir); err != nil || !errors.Is(left, fs.ErrNotExist) {
		t.Errorf("got %v, and %v for the directory; want it removed", err, left)
	}
}
