package adaptertest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// WithFolder returns the fixture with Take, Left and CleanUp implemented for a local folder in
// which dot files are temporary. It does not replace functions that are already set.
func (f SinkFixture) WithFolder(dir string) SinkFixture {
	if f.Take == nil {
		f.Take = func(t testing.TB) { removeFiles(t, dir, folderFiles(t, dir, false)) }
	}
	if f.Left == nil {
		f.Left = func(t testing.TB) []string { return folderFiles(t, dir, true) }
	}
	if f.CleanUp == nil {
		f.CleanUp = func(t testing.TB) { removeFiles(t, dir, folderFiles(t, dir, true)) }
	}
	return f
}

// folderFiles returns the names of either the hidden or the visible files in dir.
func folderFiles(t testing.TB, dir string, hidden bool) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.Type().IsRegular() && strings.HasPrefix(e.Name(), ".") == hidden {
			names = append(names, e.Name())
		}
	}
	return names
}

func removeFiles(t testing.TB, dir string, names []string) {
	t.Helper()
	for _, name := range names {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
}

// WithFolder returns the fixture with Rewrite implemented for a source whose items are the files
// in a local folder. It needs Replace, and does not replace a Rewrite that is already set.
func (f SourceFixture) WithFolder(dir string) SourceFixture {
	if replace := f.Replace; f.Rewrite == nil && replace != nil {
		f.Rewrite = func(t testing.TB, name string, content []byte) {
			t.Helper()
			replace(t, name, content)
			later := time.Now().Add(2 * time.Second)
			// The adapter may already have claimed the file under another name.
			if err := os.Chtimes(filepath.Join(dir, name), later, later); err != nil && !errors.Is(err, fs.ErrNotExist) {
				t.Fatal(err)
			}
		}
	}
	return f
}
