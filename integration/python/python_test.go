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
	"github.com/fairlead-io/fairlead/runtime/api"
)

const interpreter = "/usr/bin/python3"

// sdk returns the folder of the Python package, and skips the test where it cannot run.
func sdk(t *testing.T) string {
	t.Helper()
	if out, err := exec.Command(interpreter, "-c", "import grpc, google.protobuf").CombinedOutput(); err != nil {
		t.Skipf("%s has no grpcio (Debian: python3-grpcio; `make servers` installs it): %v: %s", interpreter, err, out)
	}
	dir, err := filepath.Abs("../../sdk/python")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// python runs a module in the package's folder.
func python(t *testing.T, dir string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, interpreter, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PYTHONPATH="+dir, "PYTHONDONTWRITEBYTECODE=1")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("python3 %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

func TestUnits(t *testing.T) {
	dir := sdk(t)
	python(t, dir, "-m", "unittest", "discover", "-s", "tests", "-t", ".")
}

func TestTypes(t *testing.T) {
	dir := sdk(t)
	if exec.Command(interpreter, "-c", "import mypy").Run() != nil {
		t.Skip("mypy is missing (Debian: mypy)")
	}
	python(t, dir, "-m", "mypy", "--cache-dir", t.TempDir())
}

// Files are received and sent through the example while its process is repeatedly killed. Each
// must arrive once.
func TestFilesArriveOnceAcrossAdapterKills(t *testing.T) {
	dir := sdk(t)
	filesArriveOnce(t, "folder", "stable_for: 0s", func(output string) {
		python(t, dir, "-m", "fairlead_sdk", "examples/folder.py", "-o", output)
	})
}

// filesArriveOnce sends files through an adapter and kills its process twice. install adds the
// adapter to a single-node cluster.
func filesArriveOnce(t *testing.T, adapter, property string, install func(output string)) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	in, out := t.TempDir(), t.TempDir()
	c := startNode(t, adapter, install)
	files := cluster.Files(21, 240, 6<<20)
	for _, f := range files {
		if err := os.WriteFile(filepath.Join(in, f.Name), f.Content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Deploy(ctx, "folder.yaml", fmt.Sprintf(`
hosts: {intake: {clustered: true}}
receive_locations:
  files: {host: intake, adapter: %[1]s, endpoint: {directory: %[2]q, %[4]s}, schedule: {every: 100ms}, to: [disk]}
send_ports:
  disk: {host: intake, adapter: %[1]s, endpoint: {directory: %[3]q}}
`, adapter, in, out, property)); err != nil {
		t.Fatal(err)
	}
	for _, part := range []int{4, 2} {
		arrived(ctx, t, out, len(files)/part)
		kill(ctx, t, c)
	}
	arrived(ctx, t, out, len(files))
	until(ctx, t, "the source is empty", func() bool { return len(visible(t, in)) == 0 })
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
func startNode(t *testing.T, adapter string, install func(output string)) *cluster.Cluster {
	t.Helper()
	binary, err := filepath.Abs("../../bin/fairlead")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(binary); err != nil {
		t.Fatal("bin/fairlead is missing: run `make` first (`make test` does)")
	}
	dir, err := os.MkdirTemp("", "fl-py-") // short, because of the sockets
	if err != nil {
		t.Fatal(err)
	}
	adapters := filepath.Join(dir, "adapters")
	if err := os.Mkdir(adapters, 0o755); err != nil {
		t.Fatal(err)
	}
	install(filepath.Join(adapters, "fairlead-adapter-"+adapter))
	c, err := cluster.Start(cluster.Config{Binary: binary, Adapters: adapters, Dir: dir, Nodes: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.Close()
		if t.Failed() {
			t.Logf("the node's log is %s", c.Nodes[0].LogFile())
			return
		}
		os.RemoveAll(dir)
	})
	return c
}

// kill kills the adapter's process.
func kill(ctx context.Context, t *testing.T, c *cluster.Cluster) {
	t.Helper()
	pid := 0
	if _, err := c.WaitStatus(ctx, "the adapter runs", func(s *api.Status) bool {
		for _, host := range s.Hosts {
			for _, h := range host.Handlers {
				if h.State == "running" {
					pid = h.PID
				}
			}
		}
		return pid != 0
	}); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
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

func arrived(ctx context.Context, t *testing.T, dir string, n int) {
	t.Helper()
	until(ctx, t, fmt.Sprintf("%d files have arrived", n), func() bool { return len(visible(t, dir)) >= n })
}

// until waits for a condition.
func until(ctx context.Context, t *testing.T, what string, is func() bool) {
	t.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for !is() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatalf("waiting until %s: %v", what, ctx.Err())
		}
	}
}
