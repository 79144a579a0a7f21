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

// The gate would report a moved or renamed test too, but only at its end.
func TestGateTestsExist(t *testing.T) {
	for _, listed := range gateTests {
		name, _, _ := strings.Cut(listed.name, "/")
		if !strings.Contains(testSource(t, listed.dir), "\nfunc "+name+"(") {
			t.Errorf("%s does not exist; update gateTests in gate.go", listed)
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
