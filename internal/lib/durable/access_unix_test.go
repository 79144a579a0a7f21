//go:build unix

package durable

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestWriteFileKeepsModeOwnerAndLinks(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new", "directory")
	path, link := filepath.Join(dir, "file"), filepath.Join(t.TempDir(), "link")
	owner := os.Getuid()
	if owner == 0 {
		owner = 4321
	}
	err := errors.Join(MkdirAll(dir, 0o700), WriteFile(path, []byte("old"), 0o600),
		os.Chmod(path, 0o664), os.Chown(path, owner, -1), os.Symlink(path, link))
	if err != nil {
		t.Fatal(err)
	}
	if err := WriteFile(link, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); string(got) != "new" {
		t.Fatalf("the link's target contains %q, %v", got, err)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if uid := int(info.Sys().(*syscall.Stat_t).Uid); info.Mode() != 0o664 || uid != owner {
		t.Errorf("mode %v, owner %d; want 0664 and %d", info.Mode(), uid, owner)
	}
}
