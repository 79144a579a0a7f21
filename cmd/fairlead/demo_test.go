package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDemoProgramLookup(t *testing.T) {
	root := t.TempDir()
	adapters := filepath.Join(root, "lib", "fairlead", "adapters")
	if err := os.MkdirAll(adapters, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", root)
	c := &cli{env: environment{executable: filepath.Join(root, "bin", "fairlead")}}
	_, err := c.demoProgram(adapters)
	if err == nil || !strings.Contains(err.Error(), "fairlead adapter install") || strings.Contains(err.Error(), "\n") {
		t.Errorf("without the program: %v, want one line that says how to get it", err)
	}
	for _, place := range []string{filepath.Join(root, "fairlead-demo"), filepath.Join(adapters, "fairlead-demo")} {
		if err := os.WriteFile(place, nil, 0o700); err != nil {
			t.Fatal(err)
		}
		if got, err := c.demoProgram(adapters); got != place || err != nil {
			t.Errorf("got %s, %v, want %s", got, err, place)
		}
	}
}
