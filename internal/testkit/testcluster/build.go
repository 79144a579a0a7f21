package testcluster

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Build locates the programs of one version.
type Build struct {
	// Binary is the fairlead program. Adapters is the directory of the adapters.
	Binary, Adapters string
}

// BuildIn returns the programs in a directory that is laid out like bin/.
func BuildIn(dir string) Build {
	return Build{Binary: filepath.Join(dir, "fairlead"), Adapters: filepath.Join(dir, "adapters")}
}

// Current returns the programs in [BinDir].
func Current(t testing.TB) Build {
	t.Helper()
	return BuildIn(BinDir(t))
}

// BinDir returns the directory of the programs under test: FAIRLEAD_BIN, or the checkout's bin/.
func BinDir(t testing.TB) string {
	t.Helper()
	dir := os.Getenv("FAIRLEAD_BIN")
	if dir == "" {
		dir = filepath.Join(Root(t), "bin")
	}
	dir, err := filepath.Abs(dir)
	_, missing := exec.LookPath(BuildIn(dir).Binary)
	if err := cmp.Or(err, missing); err != nil {
		t.Fatalf("%v; run `make` first", err)
	}
	return dir
}

// Root returns the root of the checkout.
func Root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	must(t, err)
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	t.Fatal("no go.mod above the working directory; run the test inside the checkout")
	return ""
}
