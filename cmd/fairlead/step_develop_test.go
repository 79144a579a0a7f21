package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/pythonenv"
)

// newStepProject generates and builds the step "tidy", and returns its directory and binary.
func newStepProject(t *testing.T, language string) (dir, binary string) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: builds a project")
	}
	build := []string{"build"}
	if language == "python" {
		build = append(build, "PYTHON="+pythonenv.Interpreter(t))
	}
	root, dir := must2(filepath.Abs("../..")), filepath.Join(t.TempDir(), "project")
	if r := fairlead(t, "step", "new", "tidy", "--language", language, "--dir", dir, "--sdk", root); r.code != 0 {
		t.Fatalf("%d %s", r.code, r.err)
	}
	// Reuse this repository's checksums, so that the test needs no network.
	write(t, filepath.Join(dir, "go.sum"), string(must2(os.ReadFile(filepath.Join(root, "go.sum")))))
	inProject(t, dir, "make", build...)
	return dir, filepath.Join(dir, "adapters", "fairlead-adapter-tidy")
}

func stepCheck(t *testing.T, wantCode int, want, binary, caseFile, only string) {
	t.Helper()
	r := fairleadWithin(t, 5*time.Minute, environment{}, "step", "check", binary, "--case", caseFile, "--only", only)
	if r.code != wantCode || !strings.Contains(r.out+r.err, want) {
		t.Errorf("exit status %d, want %d and %q:\n%s%s", r.code, wantCode, want, r.out, r.err)
	}
}

func checkGeneratedStep(t *testing.T, dir, binary string) {
	t.Helper()
	stepCheck(t, 0, "0 failed, 1 skipped", binary, filepath.Join(dir, "case.yaml"), "") // it has no secrets
	r := fairleadWithin(t, time.Minute, environment{}, "test", "step", "--adapters", filepath.Dir(binary),
		"-f", filepath.Join(dir, "app.yaml"), "--location", "in", filepath.Join(dir, "sample.txt"))
	if r.code != 0 || !strings.Contains(r.out, "tidy.removed") || !strings.Contains(r.out, "order 17") || strings.Contains(r.out, "Monday") {
		t.Errorf("test step: exit status %d:\n%s%s", r.code, r.out, r.err)
	}
}

func TestGeneratedGoStep(t *testing.T) {
	t.Parallel()
	dir, binary := newStepProject(t, "go")
	inProject(t, dir, "go", "test", "-vet=off", ".")
	checkGeneratedStep(t, dir, binary)

	file := filepath.Join(dir, "other.yaml")
	for text, want := range map[string]string{
		"with: {}":                             "the case needs `samples`",
		"sample: []":                           "field sample not found",
		"samples: [{name: a}]":                 "input 1 needs either `file` or `content`",
		"samples: [{file: gone.txt}]":          "gone.txt",
		"{step: x, samples: [{content: 'a'}]}": "one of the steps in",
	} {
		write(t, file, text)
		stepCheck(t, 2, want, binary, file, "")
	}
	write(t, file, "{with: {prefix: ''}, samples: [{content: ''}]}")
	stepCheck(t, 1, "do not match the schema", binary, file, "describes")
}

// Not parallel: beside the tests that compile projects, Python can miss the deadline for starting.
func TestGeneratedPythonStep(t *testing.T) {
	dir, binary := newStepProject(t, "python")
	checkGeneratedStep(t, dir, binary)

	// Only real processes show that a result depends on the process.
	source := filepath.Join(dir, "step.py")
	write(t, source, strings.Replace(string(must2(os.ReadFile(source))), "str(removed)", `str(__import__("os").getpid())`, 1))
	inProject(t, dir, "make", "build", "PYTHON="+pythonenv.Interpreter(t))
	stepCheck(t, 1, "FAILED  tidy: repeats its result in a new process", binary, filepath.Join(dir, "case.yaml"), "new process")

	sdk, example := must2(filepath.Abs("../../sdk/python")), filepath.Join(dir, "fairlead-adapter-records")
	inProject(t, sdk, pythonenv.Interpreter(t), "-B", "-m", "fairlead_sdk", "examples/records.py", "-o", example)
	stepCheck(t, 0, "1 check, 0 failed", example, filepath.Join(sdk, "examples", "records.yaml"), "accepts")
}
