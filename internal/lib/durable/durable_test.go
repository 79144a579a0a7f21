package durable

import (
	"os"
	"path/filepath"
	"testing"
)

func TestReplaceLeavesNoTemporaryFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	for _, text := range []string{"a longer text", "short"} {
		if err := Replace(path, []byte(text)); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != text {
			t.Errorf("got %q, %v; want %q", got, err, text)
		}
	}
	left, err := os.ReadDir(filepath.Dir(path))
	if err != nil || len(left) != 1 {
		t.Errorf("directory contains %v, %v", left, err)
	}
	if err := Replace(filepath.Join(path, "none"), nil); err == nil {
		t.Error("Replace succeeded without a valid parent directory")
	}
}
