package cluster

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/solo"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const failoverPage = "docs/how-to/try-a-failover.md"

// TestFailoverOnOneMachine runs the example of failoverPage as written. Its nodes have fixed
// ports, so it runs in its own network namespace. A PID namespace cleans up its processes.
func TestFailoverOnOneMachine(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs real nodes")
	}
	solo.Require(t) // the example's nodes have a short lease
	if os.Getuid() != 0 || exec.Command("unshare", "--net", "--pid", "--fork", "--mount-proc", "true").Run() != nil {
		if os.Getenv("FAIRLEAD_REQUIRE_NETNS") != "" {
			t.Fatal("this machine does not permit network namespaces")
		}
		t.Skip("needs root and network namespaces")
	}
	dir, folders := t.TempDir(), t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "configs"), os.DirFS(filepath.Join(testcluster.Root(t), "configs"))); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(testcluster.BinDir(t), filepath.Join(dir, "bin")); err != nil {
		t.Fatal(err)
	}
	deployment := filepath.Join(dir, "configs", "folder-to-folder.yaml")
	replaceIn(t, deployment, "/tmp/fairlead", folders)

	typed := strings.ReplaceAll(strings.TrimPrefix(failoverExample(t), "make\n"), "/tmp/fairlead", folders)
	script := "set -m; ip link set lo up\n" + typed + "wait"
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "unshare", "--net", "--pid", "--fork", "--mount-proc", "--kill-child", "bash", "-c", script)
	cmd.Dir, cmd.WaitDelay = dir, 10*time.Second
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"order-1.txt": "10 pencils\n", "order-2.txt": "20 pencils\n"} {
		if have, err := os.ReadFile(filepath.Join(folders, "out", name)); err != nil || string(have) != want {
			t.Errorf("%s contains %q (%v), want %q", name, have, err, want)
		}
	}
	for _, want := range []string{"deployment 1 accepted", "group mover, node-a → node-"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the commands do not print %q", want)
		}
	}
}

// failoverExample returns the commands in failoverPage.
func failoverExample(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(testcluster.Root(t), failoverPage))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, found := strings.Cut(string(page), "```sh\n")
	example, _, ends := strings.Cut(rest, "```")
	if !found || !ends {
		t.Fatalf("%s has no example", failoverPage)
	}
	return example
}

func replaceIn(t *testing.T, file, old, replacement string) {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(string(data), old, replacement)), 0o600); err != nil {
		t.Fatal(err)
	}
}
