package main

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/internal/testkit/pythonenv"
)

// newProject writes a project that uses this checkout.
func newProject(t *testing.T, language, kind string) (dir string) {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	dir = filepath.Join(t.TempDir(), "project")
	args := []string{"adapter", "create", "my-" + kind, "--language", language, "--kind", kind, "--dir", dir, "--sdk", root}
	if r := fairlead(t, args...); r.code != 0 {
		t.Fatalf("%d %s", r.code, r.err)
	}
	if r := fairlead(t, args...); r.code != 2 {
		t.Errorf("existing project: %d %s", r.code, r.err)
	}
	if language == "go" {
		// Reuse this repository's checksums, so that the test needs no network.
		sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "go.sum"), sums, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// inProject runs a program in the project's directory.
func inProject(t *testing.T, dir, name string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute) // the build cache may be cold
	defer cancel()
	c := exec.CommandContext(ctx, name, args...)
	c.Dir, c.Env, c.WaitDelay = dir, append(os.Environ(), "GOFLAGS=-mod=mod "+os.Getenv("GOFLAGS")), time.Second
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
}

func TestGeneratedGoAdaptersPassConformance(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: compiles programs")
	}
	for i, kind := range sortedKinds() {
		t.Run(kind, func(t *testing.T) {
			if i > 0 { // the first project compiles and vets the dependencies for the others
				t.Parallel()
			}
			dir := newProject(t, "go", kind)
			inProject(t, dir, "go", "test", "./...")
			module, err := os.ReadFile(filepath.Join(dir, "go.mod"))
			if err != nil {
				t.Fatal(err)
			}
			if n := strings.Count(string(module), "// indirect"); n > 28 || strings.Contains(string(module), "hashicorp/raft") {
				t.Errorf("the adapter depends on runtime modules: %d modules\n%s", n, module)
			}
		})
	}
}

func TestGeneratedPythonAdaptersPassConformance(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs the conformance kit on four Python adapters")
	}
	interpreter := pythonenv.Interpreter(t)
	for _, kind := range sortedKinds() { // not in parallel: each run already starts several processes
		t.Run(kind, func(t *testing.T) {
			dir := newProject(t, "python", kind)
			inProject(t, dir, "make", "build", "PYTHON="+interpreter)
			r := fairleadWithin(t, 5*time.Minute, environment{}, "adapter", "test",
				filepath.Join(dir, "adapters", "fairlead-adapter-my-"+kind), "--case", filepath.Join(dir, "case.yaml"))
			if r.code != 0 {
				t.Errorf("%d\n%s%s", r.code, r.out, r.err)
			}
		})
	}
}

// The container image has no C library, and grants cover only the paths that an adapter has tagged.
func TestStartersSuitContainersAndTeams(t *testing.T) {
	for _, kind := range []string{"files", "polled", "pushed", "sink"} {
		dir := newProject(t, "go", kind)
		for file, want := range map[string]string{"Makefile": "export CGO_ENABLED ?= 0", "main.go": `local:"true"`} {
			if text, err := os.ReadFile(filepath.Join(dir, file)); !strings.Contains(string(text), want) {
				t.Errorf("%s of the %s starter lacks %s (%v)", file, kind, want, err)
			}
		}
	}
}

func TestPythonProjectExplainsMissingPrerequisites(t *testing.T) {
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("needs make")
	}
	dir := newProject(t, "python", "sink")
	for python, want := range map[string]string{
		"false": "pip install grpcio protobuf",
		`sh -c 'test "$$1" != "import fairlead_sdk"'`: "make sdk",
	} {
		out, err := exec.CommandContext(t.Context(), "make", "-C", dir, "build", "PYTHON="+python).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("PYTHON=%s: got %v, want a failure with %q:\n%s", python, err, want, out)
		}
	}
}

func TestAdapterTestExplainsFailures(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: compiles programs")
	}
	dir := newProject(t, "go", "polled")
	source := filepath.Join(dir, "main.go")
	text, err := os.ReadFile(source)
	if err != nil {
		t.Fatal(err)
	}
	// Keys that contain the process ID change after a restart.
	wrong := strings.Replace(string(text), `"%s|%d|%s", info.Name()`, `"%d|%s|%d|%s", os.Getpid(), info.Name()`, 1)
	if wrong == string(text) {
		t.Fatal("main.go builds its keys differently now: update this test")
	}
	if err := os.WriteFile(source, []byte(wrong), 0o600); err != nil {
		t.Fatal(err)
	}
	inProject(t, dir, "make", "build")
	binary, file := filepath.Join(dir, "adapters", "fairlead-adapter-my-polled"), filepath.Join(dir, "case.yaml")
	r := fairlead(t, "adapter", "test", binary, "--case", file, "--only", "keys outlive")
	for _, want := range []string{"FAILED  receive: keys outlive a restart", "key of item-0.txt changed", "is delivered again", "1 check, 1 failed"} {
		if r.code != 1 || !strings.Contains(r.out, want) {
			t.Errorf("exit status %d, want 1 and %q:\n%s%s", r.code, want, r.out, r.err)
		}
	}
	if want := "Running 1 check against my-polled"; !strings.Contains(r.err, want) {
		t.Errorf("standard error is %q, want %q", r.err, want)
	}
	if out, err := exec.CommandContext(t.Context(), "make", "-n", "-C", dir, "test").CombinedOutput(); err != nil || !strings.Contains(string(out), "fairlead adapter test") {
		t.Errorf("make test does not check the binary (%v):\n%s", err, out)
	}
	for args, want := range map[string]string{
		binary + " --case nowhere.yaml":           "nowhere.yaml",
		source + " --case " + file:                "an adapter's file must be named fairlead-adapter-NAME",
		binary + " --only sings --case " + file:   `no check name contains "sings"`,
		binary + "-not-there --case " + file:      "install it there",
		binary + " --case " + source:              "main.go: yaml",
		binary + " " + binary + " --case " + file: "accepts 1 arg",
	} {
		r := fairlead(t, append([]string{"adapter", "test"}, strings.Fields(args)...)...)
		if r.code != 2 || !strings.Contains(r.err, want) {
			t.Errorf("%s: exit status %d and %q, want 2 and %q", args, r.code, r.err, want)
		}
	}
}

func TestAdapterCreateRejectsInvalidArguments(t *testing.T) {
	for _, args := range [][]string{{"Big"}, {"a/b"}, {"a--b"}, {"a-"}, {strings.Repeat("a", 32)}, {"x", "--kind", "soap"}, {"x", "--language", "cobol"}, {}} {
		env := environment{out: io.Discard, err: io.Discard}
		if r := fairleadIn(t, env, append([]string{"adapter", "create"}, args...)...); r.code != 2 {
			t.Errorf("%q: exit status %d, want 2", args, r.code)
		}
	}
}

func TestProjectsFindTheirSDK(t *testing.T) {
	checkout, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	outside := t.TempDir()
	built := filepath.Join(checkout, "not-built", "fairlead")
	installed := filepath.Join(outside, "fairlead")
	for name, c := range map[string]struct{ executable, current, command, want string }{
		"binary in a checkout": {built, outside, "adapter create", checkout},
		"run in a checkout":    {installed, checkout, "step new --language python", checkout},
		"flag wins":            {built, checkout, "adapter create --sdk sdk", filepath.Join(checkout, "sdk")},
		"no checkout":          {installed, outside, "adapter create --language python", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(c.current)
			dir := filepath.Join(t.TempDir(), "project")
			args := append(strings.Fields(c.command), "orders", "--dir", dir)
			if r := fairleadIn(t, environment{executable: c.executable}, args...); r.code != 0 {
				t.Fatalf("%d %s", r.code, r.err)
			}
			got, _ := filepath.EvalSymlinks(filepath.Join(dir, sdkLink))
			if got != c.want && got != must2(filepath.EvalSymlinks(c.want)) {
				t.Errorf("the SDK is %q, want %q", got, c.want)
			}
			version := "SDK_VERSION ?= v" + product.Version + "\n"
			if strings.HasSuffix(product.Version, "-dev") { // it has no tag
				version = "SDK_VERSION ?=\n"
			}
			if text := must2(os.ReadFile(filepath.Join(dir, "Makefile"))); !strings.Contains(string(text), version) {
				t.Errorf("the Makefile lacks the SDK's version:\n%s", text)
			}
		})
	}
}
