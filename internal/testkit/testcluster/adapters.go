package testcluster

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Adapters installs only the named adapters. A node loads the unused ones a few seconds after it
// starts, which costs each node of a test about two seconds of CPU.
func Adapters(t testing.TB, names ...string) Option {
	t.Helper()
	skipIfShort(t) // before Start would, so that a skipped test needs no programs
	return WithBuild(Build{Binary: Current(t).Binary, Adapters: AdapterDir(t, names...)})
}

// AdapterDir returns a directory with only the named adapters and the queue server.
func AdapterDir(t testing.TB, names ...string) string {
	t.Helper()
	b, err := Current(t).Filter(t.TempDir(), func(adapter string) bool { return slices.Contains(names, adapter) })
	must(t, err)
	return b.Adapters
}

// Filter returns a build with a subset of the adapters, which it links into dir.
func (b Build) Filter(dir string, keep func(adapter string) bool) (Build, error) {
	entries, err := os.ReadDir(b.Adapters)
	if err != nil {
		return Build{}, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return Build{}, err
	}
	for _, e := range entries {
		if name, ok := strings.CutPrefix(e.Name(), "fairlead-adapter-"); ok && !keep(strings.TrimSuffix(name, ".exe")) {
			continue
		}
		if err := os.Symlink(filepath.Join(b.Adapters, e.Name()), filepath.Join(dir, e.Name())); err != nil {
			return Build{}, err
		}
	}
	return Build{Binary: b.Binary, Adapters: dir}, nil
}
