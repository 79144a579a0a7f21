package access

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/await"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func binaries(t *testing.T) string {
	t.Helper()
	bin, err := filepath.Abs("../../bin")
	check(t, err)
	return bin
}

// start builds a cluster with `cluster init` and `cluster join`, and waits until all nodes vote.
func start(t *testing.T, cfg cluster.Config) *cluster.Cluster {
	t.Helper()
	if testing.Short() {
		t.Skip("needs the built binaries")
	}
	dir, err := os.MkdirTemp("", "fl-") // short, because of the sockets
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	cfg.Binary, cfg.Adapters, cfg.Dir, cfg.Join = filepath.Join(binaries(t), "fairlead"), filepath.Join(binaries(t), "adapters"), dir, true
	c, err := cluster.Start(cfg)
	check(t, err)
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
		for _, n := range c.Nodes {
			if log, _ := os.ReadFile(n.LogFile()); t.Failed() {
				t.Logf("end of the log of %s:\n%s", n.Name, log[max(0, len(log)-3000):])
			}
		}
	})
	for _, n := range c.Nodes {
		await.Until(t, n.Name+" sees all voters", func() bool {
			s, err := n.Status(t.Context())
			return err == nil && s.Cluster.Quorum && len(s.Cluster.Voters) == cfg.Nodes
		})
	}
	return c
}

func client(t *testing.T, n *cluster.Node) *api.Client {
	t.Helper()
	c, err := n.Client()
	check(t, err)
	t.Cleanup(c.Close)
	return c
}

// fairlead runs a command against the node's socket.
func fairlead(t *testing.T, n *cluster.Node, args ...string) (output string, err error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(binaries(t), "fairlead"), args...)
	cmd.Env = append(os.Environ(), "FAIRLEAD_ADDRESS=unix:"+n.Socket())
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// isolated runs the calling test again in new network and PID namespaces, which have only a
// loopback interface and the test's own processes. It reports whether the caller is that run.
func isolated(t *testing.T) bool {
	t.Helper()
	const inside = "FAIRLEAD_TEST_ISOLATED"
	if os.Getenv(inside) != "" {
		return true
	}
	unshare := []string{"--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", `ip link set lo up && "$@"`, "sh"}
	if testing.Short() || exec.Command("unshare", append(unshare, "true")...).Run() != nil {
		t.Skip("needs the built binaries, root, and a machine that permits namespaces")
	}
	cmd := exec.CommandContext(t.Context(), "unshare", append(unshare, os.Args[0], "-test.v", "-test.timeout=8m", "-test.run=^"+t.Name()+"$")...)
	cmd.Env = append(os.Environ(), inside+"=1")
	out, err := cmd.CombinedOutput()
	t.Log(strings.ReplaceAll("\n"+string(out), "\n", "\n| "))
	check(t, err)
	return false
}
