package python

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/pythonenv"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// sdk returns the folder of the Python package, and skips the test where it cannot run.
func sdk(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("runs Python")
	}
	pythonenv.Interpreter(t)
	dir, err := filepath.Abs("../../sdk/python")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// python runs a module in the package's folder.
func python(t *testing.T, dir string, args ...string) {
	t.Helper()
	run(t, dir, pythonenv.Interpreter(t), args...)
}

func run(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PYTHONPATH="+dir, "PYTHONDONTWRITEBYTECODE=1")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
}

func TestUnits(t *testing.T) {
	t.Parallel()
	dir := sdk(t)
	python(t, dir, "-m", "unittest", "discover", "-s", "tests", "-t", ".")
}

func TestTypes(t *testing.T) {
	t.Parallel()
	dir := sdk(t)
	if _, err := exec.LookPath("mypy"); err != nil {
		t.Skip("mypy is not in PATH")
	}
	run(t, dir, "mypy", "--cache-dir", t.TempDir())
}

// Files are received and sent through the example while its process is repeatedly killed. Each
// must arrive once.
func TestFilesArriveOnceAcrossAdapterKills(t *testing.T) {
	t.Parallel()
	dir := sdk(t)
	filesArriveOnce(t, "folder", "stable_for: 0s", func(output string) {
		python(t, dir, "-m", "fairlead_sdk", "examples/folder.py", "-o", output)
	})
}

// filesArriveOnce sends files through an adapter and kills its process twice. install adds the
// adapter to a single-node cluster.
func filesArriveOnce(t *testing.T, adapter, property string, install func(output string)) {
	t.Helper()
	in, out := t.TempDir(), t.TempDir()
	c := startNode(t, adapter, install)
	files := cluster.Files(21, 240, 6<<20)
	for _, f := range files {
		if err := os.WriteFile(filepath.Join(in, f.Name), f.Content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {intake: {clustered: true}}
receive_locations:
  files: {host: intake, adapter: %[1]s, endpoint: {directory: %[2]q, %[4]s}, schedule: {every: 100ms}, to: [disk]}
send_ports:
  disk: {host: intake, adapter: %[1]s, endpoint: {directory: %[3]q}}
`, adapter, in, out, property))
	killed := 0
	for _, part := range []int{4, 2} {
		arrived(t, out, len(files)/part)
		killed = kill(t, c, killed)
	}
	arrived(t, out, len(files))
	await.Until(t, "the source is empty", func() bool { return len(visible(t, in)) == 0 })
	var hashes []string
	for _, name := range visible(t, out) {
		content, err := os.ReadFile(filepath.Join(out, name))
		if err != nil {
			t.Fatal(err)
		}
		hashes = append(hashes, cluster.Hash(content))
	}
	if v := cluster.Judge(files, hashes); !v.OK() {
		t.Errorf("%v\n%s", v, strings.Join(v.Problems, "\n"))
	}
}

// startNode starts a single-node cluster with one adapter.
func startNode(t *testing.T, adapter string, install func(output string)) *testcluster.Cluster {
	t.Helper()
	b := testcluster.Build{Binary: testcluster.Current(t).Binary, Adapters: t.TempDir()}
	install(filepath.Join(b.Adapters, "fairlead-adapter-"+adapter))
	return testcluster.Start(t, 1, testcluster.WithBuild(b))
}

// kill kills the adapter's process and returns its ID. The status may still show the previous one.
func kill(t *testing.T, c *testcluster.Cluster, previous int) int {
	t.Helper()
	pid := 0
	c.AwaitStatus(t, "the adapter runs", func(s *api.Status) bool {
		for _, host := range s.Hosts {
			for _, h := range host.Handlers {
				if h.State == "running" && h.PID != previous {
					pid = h.PID
				}
			}
		}
		return pid != 0
	})
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	return pid
}

// visible lists the files in dir, excluding temporary ones.
func visible(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			names = append(names, e.Name())
		}
	}
	return names
}

func arrived(t *testing.T, dir string, n int) {
	t.Helper()
	await.Until(t, fmt.Sprintf("%d files have arrived", n), func() bool { return len(visible(t, dir)) >= n })
}
