package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

// On a case-insensitive share, done and Done are the same directory. A link has the same effect
// on any file system.
func TestArchiveIsSkippedUnderAnyName(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "done"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("done", filepath.Join(dir, "Done")); err != nil {
		t.Fatal(err)
	}
	write(t, dir, "a.csv", "content")
	s := newSource(t, dir, map[string]any{"after_delivery": "move", "move_to": "Done", "max_depth": 5})
	if err := s.Settle(t.Context(), one(t, s)); err != nil {
		t.Fatal(err)
	}
	if got := list(t, s); len(got) != 0 {
		t.Errorf("a delivered file is listed again: %v", got[0].Key)
	}
	if got := names(t, filepath.Join(dir, "done")); !slices.Equal(got, []string{"a.csv"}) {
		t.Errorf("moved are %q", got)
	}
}

func TestArchiveResolvingToSourceDirectoryIsRejected(t *testing.T) {
	dir, other := t.TempDir(), filepath.Join(t.TempDir(), "other")
	if err := os.Symlink(dir, other); err != nil {
		t.Fatal(err)
	}
	write(t, dir, "a.csv", "content")
	item := one(t, newSource(t, dir, nil))
	s := newSource(t, dir, map[string]any{"after_delivery": "move", "move_to": other})
	if _, err := s.List(t.Context()); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "move_to") {
		t.Errorf("list: %v, want a Disconnected error about move_to", err)
	}
	if err := s.Settle(t.Context(), item); err == nil {
		t.Error("the file was moved to where it is")
	}
	if got := names(t, dir); !slices.Equal(got, []string{"a.csv"}) {
		t.Errorf("there are %q", got)
	}
}
