// Package guide reads the permissions in an adapter's README, so that tests use exactly what it documents.
package guide

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Block returns the first code block that contains text.
func Block(t testing.TB, adapter, text string) string {
	t.Helper()
	for _, block := range between(read(t, adapter), "```") {
		if _, code, _ := strings.Cut(block, "\n"); strings.Contains(code, text) {
			return code
		}
	}
	t.Fatalf("the guide of %s has no code block with %q", adapter, text)
	return ""
}

// Row finds the table row whose first cell is task, and returns the code spans in its second cell.
func Row(t testing.TB, adapter, task string) []string {
	t.Helper()
	_, rest, _ := strings.Cut(read(t, adapter), "\n| "+task+" |")
	cell, _, _ := strings.Cut(rest, "|")
	spans := between(cell, "`")
	if len(spans) == 0 {
		t.Fatalf("the guide of %s has no permissions for %q", adapter, task)
	}
	return spans
}

func between(text, delimiter string) (found []string) {
	parts := strings.Split(text, delimiter)
	for i := 1; i < len(parts); i += 2 {
		found = append(found, parts[i])
	}
	return found
}

// read finds the guide from any package of the module.
func read(t testing.TB, adapter string) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if text, err := os.ReadFile(filepath.Join(dir, "plugins", adapter, "README.md")); err == nil {
			return string(text)
		}
	}
	t.Fatalf("cannot read plugins/%s/README.md", adapter)
	return ""
}
