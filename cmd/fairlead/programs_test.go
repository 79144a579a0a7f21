package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// programs holds the programs that tests have built. TestMain removes the directory.
var programs struct {
	mu  sync.Mutex
	dir string
}

// installAdapter links an adapter into dir. It builds the package on first use.
func installAdapter(t *testing.T, dir, name, pkg string) {
	t.Helper()
	programs.mu.Lock()
	defer programs.mu.Unlock()
	if programs.dir == "" {
		programs.dir = must2(os.MkdirTemp("", "fairlead-programs"))
	}
	file := "fairlead-adapter-" + name
	built := filepath.Join(programs.dir, file)
	if _, err := os.Stat(built); err != nil {
		if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", built, pkg).CombinedOutput(); err != nil {
			t.Fatalf("build %s: %v\n%s", pkg, err, out)
		}
	}
	if err := os.Symlink(built, filepath.Join(dir, file)); err != nil {
		t.Fatal(err)
	}
}
