package main

import (
	"path/filepath"
	"strings"
	"testing"
)

// testSource returns the concatenated test files of a directory of this module, for all platforms.
func testSource(t *testing.T, dir string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("../../..", dir, "*_test.go"))
	must(t, err)
	var source strings.Builder
	for _, file := range files {
		source.WriteString(read(t, file))
	}
	return source.String()
}

// An exclusive test that was moved or renamed would silently run alongside the others.
func TestExclusiveTestsExist(t *testing.T) {
	for dir, names := range exclusive {
		source := testSource(t, dir)
		for _, name := range names {
			if !strings.Contains(source, "\nfunc "+name+"(") {
				t.Errorf("%s has no test %s; update exclusive in passes.go", dir, name)
			}
		}
	}
}

func TestSlowestPackagesHaveTests(t *testing.T) {
	for _, dir := range slowest {
		if testSource(t, dir) == "" {
			t.Errorf("%s has no tests; update slowest in passes.go", dir)
		}
	}
}
