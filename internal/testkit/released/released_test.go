package released

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCacheKeepsTheFirstCompleteFile(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cache")
	write := func(path, content string) {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	alone, raced := filepath.Join(dir, "alone"), filepath.Join(dir, "raced")
	ensure(t, alone, func(out string) {
		write(out, "first")
		if _, err := os.Stat(alone); err == nil {
			t.Error("the file is visible while it is being built")
		}
	})
	ensure(t, raced, func(out string) {
		write(raced, "first") // as another process would
		write(out, "second")
	})
	for _, file := range []string{alone, raced} {
		ensure(t, file, func(string) { t.Errorf("%s was built again", file) })
		if got, err := os.ReadFile(file); string(got) != "first" {
			t.Errorf("%s: got %q, %v, want the first result", file, got, err)
		}
	}
	if entries, err := os.ReadDir(dir); len(entries) != 2 {
		t.Errorf("cache: got %v, %v, want only the two files", entries, err)
	}
}

func TestBuildFlagsMatchTheMakefile(t *testing.T) {
	makefile, err := os.ReadFile("../../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(makefile)) {
		if strings.TrimSpace(line) == "BUILD_FLAGS := "+BuildFlags {
			return
		}
	}
	t.Errorf("the Makefile's BUILD_FLAGS are not %q; update BuildFlags, or the releases cannot reuse its build cache", BuildFlags)
}
