package compat

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

const (
	allowedFile    = "testdata/apidiff-allowed.txt"
	newExportsFile = "testdata/new-exports.txt"
)

func TestGoAPI(t *testing.T) {
	if testing.Short() {
		t.Skip("builds apidiff and every package")
	}
	t.Parallel()
	var files []string
	for _, r := range released.All {
		files = append(files, apiFile(r))
	}
	changes := compareAPI(t, buildAPICheck(t), checkout, files...)
	for _, problem := range checkList(t, changes.incompatible, allowedFile, "incompatible change; restore the API in deprecated.go") {
		t.Error(problem)
	}
	for _, problem := range checkNewExports(t, changes, released.Latest().Version, newExportsFile) {
		t.Error(problem)
	}
}

// apiChanges holds apidiff's findings, each as VERSION FINDING.
type apiChanges struct{ compatible, incompatible []string }

// compareAPI compares the module in dir with recordings, whose files are named after their versions.
func compareAPI(t *testing.T, apicheck, dir string, recordings ...string) (changes apiChanges) {
	t.Helper()
	args := append([]string{"GOGC=400", apicheck, "compare", dir}, recordings...)
	for line := range strings.Lines(released.Run(t, "", "env", args...)) {
		line = strings.TrimSpace(line)
		if version, finding, ok := strings.Cut(line, " compatible "); ok && !strings.Contains(version, " ") {
			changes.compatible = append(changes.compatible, version+" "+finding)
		} else {
			changes.incompatible = append(changes.incompatible, strings.Replace(line, " incompatible ", " ", 1))
		}
	}
	return changes
}

// checkNewExports compares a list with the names, fields and methods that the public packages under
// runtime/ have gained since a version.
func checkNewExports(t *testing.T, changes apiChanges, version, list string) (problems []string) {
	t.Helper()
	var added []string
	for _, finding := range changes.compatible {
		inRuntime := strings.HasPrefix(finding, version+" ./runtime/") || strings.HasPrefix(finding, version+" ./runtime.")
		isInternal := strings.Contains(finding, "/internal/") || strings.Contains(finding, "/internal.")
		if inRuntime && !isInternal && strings.HasSuffix(finding, ": added") {
			added = append(added, finding)
		}
	}
	return checkList(t, added, list, "new exported name; unexport it or move it to an internal/ folder")
}

// checkList returns a problem for each finding that a list lacks, and for each obsolete entry.
func checkList(t *testing.T, findings []string, list, remedy string) (problems []string) {
	t.Helper()
	listed := listedFindings(t, list)
	for _, finding := range findings {
		if !slices.Contains(listed, finding) {
			problems = append(problems, fmt.Sprintf("%s, or add this line with a reason to %s:\n%s", remedy, list, finding))
		}
	}
	for _, finding := range listed {
		if !slices.Contains(findings, finding) {
			problems = append(problems, fmt.Sprintf("apidiff no longer reports this; remove it from %s:\n%s", list, finding))
		}
	}
	return problems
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
