package compat

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const (
	module     = "github.com/fairlead-io/fairlead"
	checkout   = "../.."
	surfaceDir = "testdata/surface"
)

// releases returns the released commits.
func releases(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(surfaceDir, "*.txt"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no releases are recorded in %s: %v", surfaceDir, err)
	}
	for i, file := range files {
		files[i] = strings.TrimSuffix(filepath.Base(file), ".txt")
	}
	return files
}

// releasedSource unpacks a commit from the repository's history. Without the commit the test is
// skipped, or fails if FAIRLEAD_REQUIRE_UPGRADE is set.
func releasedSource(t *testing.T, commit string) string {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "git", "cat-file", "-e", commit+"^{commit}").CombinedOutput(); err != nil {
		stop := t.Skipf
		if os.Getenv("FAIRLEAD_REQUIRE_UPGRADE") != "" {
			stop = t.Fatalf
		}
		stop("commit %s is not in this checkout (git: %v %s); fetch the whole history", commit, err, bytes.TrimSpace(out))
	}
	dir, archive := t.TempDir(), filepath.Join(t.TempDir(), "source.tar")
	run(t, checkout, "git", "archive", "-o", archive, commit)
	run(t, dir, "tar", "-x", "-f", archive)
	return dir
}

// run runs a program and returns its standard output. Go commands get the Makefile's build flags,
// so that they share its build cache.
func run(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "GOFLAGS=-buildvcs=false -trimpath -tags=grpcnotrace")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s%s", program, strings.Join(args, " "), err, out, &stderr)
	}
	return string(out)
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}
