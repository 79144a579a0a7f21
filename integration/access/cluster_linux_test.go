package access

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func client(t *testing.T, n *cluster.Node) *api.Client {
	t.Helper()
	c, err := n.Client()
	check(t, err)
	t.Cleanup(c.Close)
	return c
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
