package compat

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

const allowedFile = "testdata/apidiff-allowed.txt"

func TestGoAPI(t *testing.T) {
	if testing.Short() {
		t.Skip("builds apidiff and every package")
	}
	t.Parallel()
	findings := compareAPI(t, buildAPICheck(t), checkout, apiFile(released.Latest()))
	listed := listedFindings(t, allowedFile)
	for _, finding := range findings {
		if !slices.Contains(listed, finding) {
			t.Errorf("incompatible change; undo it, or add this line with a reason to %s:\n%s", allowedFile, finding)
		}
	}
	for _, finding := range listed {
		if !slices.Contains(findings, finding) {
			t.Errorf("apidiff no longer reports this; remove it from %s:\n%s", allowedFile, finding)
		}
	}
}

// compareAPI returns the incompatible changes from a recording to the module in dir.
func compareAPI(t *testing.T, apicheck, dir, recording string) (findings []string) {
	t.Helper()
	for line := range strings.Lines(released.Run(t, "", "env", "GOGC=400", apicheck, "compare", dir, recording)) {
		findings = append(findings, strings.TrimSpace(line))
	}
	return findings
}

// buildAPICheck returns the path of the program that records and compares APIs.
func buildAPICheck(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "apicheck")
	released.Run(t, "testdata/apicheck", "go", "build", "-o", program, ".")
	return program
}

// listedFindings reads an allow list. Each paragraph is a comment with the reason, followed by
// the findings that it covers.
func listedFindings(t *testing.T, list string) (findings []string) {
	t.Helper()
	hasReason := false
	for line := range strings.Lines(readFile(t, list)) {
		switch line = strings.TrimSpace(line); {
		case line == "":
			hasReason = false
		case strings.HasPrefix(line, "#"):
			hasReason = true
		case !hasReason:
			t.Errorf("%s: no comment gives the reason for %q", list, line)
		default:
			findings = append(findings, line)
		}
	}
	return findings
}
