package released

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
)

// cacheDir returns the cache directory for this Go version and platform.
func cacheDir(t testing.TB) string {
	t.Helper()
	dir, err := os.UserCacheDir()
	if err != nil {
		t.Fatalf("find a cache directory for the released versions: %v", err)
	}
	return filepath.Join(dir, "fairlead", "released", runtime.Version()+"-"+runtime.GOOS+"-"+runtime.GOARCH)
}

// createMu keeps parallel tests from building the same file.
var createMu sync.Mutex

// ensure creates file unless it exists. create writes to a private path with the same base name, so
// other processes never see a partial file. If two processes race, the first result stays.
func ensure(t testing.TB, file string, create func(out string)) {
	t.Helper()
	createMu.Lock()
	defer createMu.Unlock()
	if _, err := os.Stat(file); err == nil {
		return
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	private, err := os.MkdirTemp(filepath.Dir(file), ".build-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(private)
	out := filepath.Join(private, filepath.Base(file))
	create(out)
	// Unlike a rename, a link cannot replace a program that another process is running.
	if err := os.Link(out, file); err != nil && !errors.Is(err, fs.ErrExist) {
		t.Fatal(err)
	}
}
