package bincopy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPinnedProgramAndItsCopyShareOneFile(t *testing.T) {
	dir := t.TempDir()
	s := newStore(t, dir, 2*reserve)
	path, sum := install(t, "one")
	copied := s.Save(path, sum).Copy
	must(t, s.Put(sum, "program", 3, strings.NewReader("one"), false))
	if files, _ := filepath.Glob(filepath.Join(dir, "*", "*")); len(files) != 1 {
		t.Errorf("got %v, want one file", files)
	}
	s.RemoveExcept(nil) // the pin is gone
	wantContent(t, copied, "one")
}

func TestCopyFromThePreviousStartStaysUntilItsProgramIsSaved(t *testing.T) {
	dir := t.TempDir()
	path, sum := install(t, "one")
	old := newStore(t, dir, 2*reserve).Save(path, sum).Copy
	must(t, replace(path))

	s := newStore(t, dir, 2*reserve)
	held := s.Hold(path)
	s.RemoveExcept(nil)
	wantContent(t, old, "one")

	sum, err := Checksum(path)
	must(t, err)
	saved := s.SaveHeld(held, sum)
	s.RemoveExcept(nil)
	wantContent(t, saved.Copy, "version two")
	if _, err := os.Stat(old); err == nil {
		t.Error("the copy of the old version still exists")
	}
}

// Releases share data directories in both directions, so the layout must not change.
func TestPushedProgramKeepsTheLayoutOfEarlierReleases(t *testing.T) {
	dir := t.TempDir()
	_, sum := install(t, "one")
	must(t, newStore(t, dir, 2*reserve).Put(sum, "fairlead-adapter-x", 3, strings.NewReader("one"), true))

	s := newStore(t, dir, 2*reserve)
	s.RemoveExcept([]string{sum})
	wantContent(t, filepath.Join(dir, sum, "fairlead-adapter-x"), "one")
	if _, err := os.Stat(filepath.Join(dir, sum, "pushed")); err != nil || !s.IsPushed(sum) {
		t.Errorf("the program is not marked as pushed: %v", err)
	}
	s.RemoveExcept(nil)
	if _, err := os.Stat(filepath.Join(dir, sum)); err == nil {
		t.Error("the unused program still exists")
	}
}
