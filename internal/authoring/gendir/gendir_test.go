package gendir

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func generate(dir string, pairs ...string) ([]string, error) {
	s := Set{Manifest: ".sums", Files: map[string][]byte{}}
	for pair := range slices.Chunk(pairs, 2) {
		s.Files[pair[0]] = []byte(pair[1])
	}
	return s.Write(dir)
}

func TestEditsSurvive(t *testing.T) {
	dir := t.TempDir()
	_, err := generate(dir, "a", "1", "b", "1", "old/c", "1")
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "a"), []byte("mine"), 0o600), os.WriteFile(filepath.Join(dir, "own"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if preserved, err := generate(dir, "a", "1", "b", "2"); err != nil || !slices.Equal(preserved, []string{"a"}) {
		t.Fatal(preserved, err)
	}
	for _, files := range [][]string{{"a", "2", "b", "3"}, {"b", "3"}, {"a", "1", "b", "3", "own", "1"}} {
		if _, err := generate(dir, files...); !errors.Is(err, ErrEdited) {
			t.Errorf("%v: got %v", files, err)
		}
	}
	for name, want := range map[string]string{"a": "mine", "b": "2", "own": ""} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(got) != want {
			t.Errorf("%s has %q, %v", name, got, err)
		}
	}
	if _, err := UserFiles(dir, ".sums").Open("b"); err == nil {
		t.Error("a generated file counts as the user's")
	}
	if _, err := os.Stat(filepath.Join(dir, "old")); err == nil {
		t.Error("a stale directory remains")
	}
}

func TestFilesStayInTheDirectory(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	names := []string{"../" + filepath.Base(outside) + "/x", filepath.Join(outside, "x")}
	if os.Symlink(outside, filepath.Join(dir, "link")) == nil {
		names = append(names, "link/x")
	}
	for _, name := range names {
		_, err := generate(dir, name, "1")
		if entries, _ := os.ReadDir(outside); err == nil || len(entries) > 0 {
			t.Errorf("%s: %v, %v", name, err, entries)
		}
	}
}
