package compat

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/released"
)

const allowedFile = "testdata/apidiff-allowed.txt"

func TestGoAPI(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles the released versions")
	}
	t.Parallel()
	apidiff, dir := released.APIDiff(t), t.TempDir()
	asIs, moveUndone := filepath.Join(dir, "as-is"), filepath.Join(dir, "move-undone")
	released.Run(t, checkout, apidiff, "-m", "-w", asIs, released.Module)
	released.Run(t, checkout, "env", "GOFLAGS="+released.BuildFlags+" -overlay="+undoMove(t), apidiff, "-m", "-w", moveUndone, released.Module)

	allowed := allowedFindings(t)
	var found []string
	for _, release := range released.All {
		current := asIs
		if slices.Contains(beforeMove, release.Commit) {
			current = moveUndone
		}
		for line := range strings.Lines(released.Run(t, dir, apidiff, "-m", "-incompatible", release.API(t), current)) {
			finding := release.Commit + " " + strings.ReplaceAll(strings.TrimSpace(strings.TrimPrefix(line, "- ")), released.Module+"/", "")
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
