package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSendsShareOpenDirectoryUntilItIsReplaced(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "out")
	makeDir := func() {
		t.Helper()
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	makeDir()
	var s sharedDirectory
	open := func() *openDir {
		t.Helper()
		o, err := s.open(dir, os.OpenRoot)
		if err != nil {
			t.Fatal(err)
		}
		return o
	}
	write := func(o *openDir, name string) error {
		f, err := o.Create(name)
		if err != nil {
			return err
		}
		return f.Close()
	}
	first, second := open(), open()
	if first.Root != second.Root {
		t.Error("two sends have opened the directory twice")
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(dir, dir+"-away"); err != nil {
		t.Fatal(err)
	}
	makeDir()
	third := open()
	if err := write(third, "new"); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "new")); err != nil {
		t.Errorf("a send after the directory was replaced: %v", err)
	}
	if err := write(second, "old"); err != nil {
		t.Errorf("a send from before: %v", err)
	}
	for _, o := range []*openDir{second, third} {
		if err := o.Close(); err != nil {
			t.Fatal(err)
		}
		if err := write(o, "late"); err == nil {
			t.Error("the directory is still open after its last send")
		}
	}
	if len(s.users) > 0 {
		t.Errorf("%d directories are still in use", len(s.users))
	}
}
