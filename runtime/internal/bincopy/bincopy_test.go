package bincopy

import (
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newStore(t *testing.T, dir string, free uint64) *Store {
	t.Setenv(offVariable, "")
	s := New(dir, slog.New(slog.DiscardHandler))
	s.space = func(string) (uint64, uint64, bool) { return free, free, true }
	t.Cleanup(s.Close)
	return s
}

func install(t *testing.T, content string) (path, sum string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "program")
	must(t, os.WriteFile(path, []byte(content), 0o755))
	sum, err := Checksum(path)
	must(t, err)
	return path, sum
}

func wantContent(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); string(got) != want {
		t.Errorf("%s: got %q, %v, want %q", path, got, err, want)
	}
}

func replace(path string) error {
	if err := os.WriteFile(path+".new", []byte("version two"), 0o755); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

func TestCopyStandsInForAChangedFile(t *testing.T) {
	for name, change := range map[string]func(string) error{
		"replaced":    replace,
		"removed":     os.Remove,
		"overwritten": func(path string) error { return os.WriteFile(path, []byte("version two"), 0o755) },
	} {
		t.Run(name, func(t *testing.T) {
			path, sum := install(t, "one")
			p := newStore(t, t.TempDir(), 2*reserve).Save(path, sum)
			if p.Changed() || p.Path() != path {
				t.Errorf("an unchanged program runs from %s, want %s", p.Path(), path)
			}
			must(t, change(path))
			wantContent(t, p.Path(), "one")
		})
	}
}

func TestNextStartRepairsCopiesAndRemovesOldOnes(t *testing.T) {
	dir := t.TempDir()
	current, currentSum := install(t, "current")
	first := newStore(t, dir, 2*reserve)
	damaged := first.Save(current, currentSum).Copy
	old := first.Save(install(t, "old")).Copy
	must(t, os.Truncate(damaged, 3))

	second := newStore(t, dir, 2*reserve)
	second.RemoveExcept([]string{currentSum})
	wantContent(t, second.Save(current, currentSum).Copy, "current")
	if _, err := os.Stat(old); err == nil {
		t.Error("the copy of the old version still exists")
	}
}

func TestFileThatChangedBeforeSaveIsNotCopied(t *testing.T) {
	dir := t.TempDir()
	path, sum := install(t, "one")
	must(t, replace(path))
	if p := newStore(t, dir, 2*reserve).Save(path, sum); !p.Changed() {
		t.Error("the program does not count as changed")
	}
	if copies, _ := filepath.Glob(filepath.Join(dir, "*", "*")); len(copies) > 0 {
		t.Errorf("got %v under the checksum of other content", copies)
	}
}

func TestSmallDiskIsNotFilled(t *testing.T) {
	dir := t.TempDir()
	path, sum := install(t, "one")
	p := newStore(t, dir, reserve).Save(path, sum)
	if copies, _ := filepath.Glob(filepath.Join(dir, "*", "*")); len(copies) > 0 {
		t.Errorf("got %v, want no copy", copies)
	}
	if runtime.GOOS == "linux" {
		must(t, replace(path))
		wantContent(t, p.Path(), "one")
	}
}

func TestCopiesCanBeTurnedOff(t *testing.T) {
	t.Setenv(offVariable, "off")
	dir := t.TempDir()
	s := New(dir, slog.New(slog.DiscardHandler))
	defer s.Close()
	s.Save(install(t, "one"))
	if copies, _ := filepath.Glob(filepath.Join(dir, "*")); len(copies) > 0 {
		t.Errorf("got %v, want no copy", copies)
	}
}
