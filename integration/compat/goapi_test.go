package compat

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	apidiffTool = "golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f"
	allowedFile = "testdata/apidiff-allowed.txt"
)

func TestGoAPI(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles the released versions")
	}
	sources := map[string]string{}
	for _, release := range releases(t) {
		sources[release] = releasedSource(t, release)
	}
	dir := t.TempDir()
	t.Setenv("GOBIN", dir)
	run(t, dir, "go", "install", apidiffTool)
	apidiff, current := filepath.Join(dir, "apidiff"), filepath.Join(dir, "current")
	run(t, checkout, "env", "GOFLAGS="+os.Getenv("GOFLAGS")+" -overlay="+undoMove(t), apidiff, "-m", "-w", current, module)

	allowed := allowedFindings(t)
	var found []string
	for release, source := range sources {
		old := filepath.Join(dir, release)
		run(t, source, apidiff, "-m", "-w", old, module)
		for line := range strings.Lines(run(t, dir, apidiff, "-m", "-incompatible", old, current)) {
			finding := release + " " + strings.ReplaceAll(strings.TrimSpace(strings.TrimPrefix(line, "- ")), module+"/", "")
			found = append(found, finding)
			if !slices.Contains(allowed, finding) {
				t.Errorf("incompatible change; restore the API in deprecated.go, or add this line with a reason to %s:\n%s", allowedFile, finding)
			}
		}
	}
	for _, finding := range allowed {
		if !slices.Contains(found, finding) {
			t.Errorf("apidiff no longer reports this; remove it from %s:\n%s", allowedFile, finding)
		}
	}
}

// allowedFindings reads the allow list. Each paragraph is a comment with the reason, followed by
// the findings that it covers.
func allowedFindings(t *testing.T) (findings []string) {
	t.Helper()
	hasReason := false
	for line := range strings.Lines(readFile(t, allowedFile)) {
		switch line = strings.TrimSpace(line); {
		case line == "":
			hasReason = false
		case strings.HasPrefix(line, "#"):
			hasReason = true
		case !hasReason:
			t.Errorf("%s: no comment gives the reason for %q", allowedFile, line)
		default:
			findings = append(findings, line)
		}
	}
	return findings
}
