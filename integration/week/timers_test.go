package week

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// testReference matches a package directory and a test name in timers.md.
var testReference = regexp.MustCompile("`([\\w/-]+) (Test\\w+)`")

func TestEveryTimerNamesAnExistingTest(t *testing.T) {
	page, err := os.ReadFile("timers.md")
	if err != nil {
		t.Fatal(err)
	}
	references := testReference.FindAllStringSubmatch(string(page), -1)
	if len(references) == 0 {
		t.Fatal("timers.md names no test")
	}
	for _, reference := range references {
		if dir, name := reference[1], reference[2]; !hasTest(t, dir, name) {
			t.Errorf("timers.md names %s, but %s has no such test", name, dir)
		}
	}
}

func hasTest(t *testing.T, dir, name string) bool {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("..", "..", dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(files, func(file string) bool {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Contains(source, []byte("\nfunc "+name+"("))
	})
}
