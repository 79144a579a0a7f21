//go:build linux

package combinations

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// This is not a scenario, because the oracle requires every delivered input to leave its source.
func TestCrashWhileSettlingRaisesAlert(t *testing.T) {
	t.Parallel()
	build := testcluster.Current(t)
	build.Adapters = testcluster.AdapterDir(t, "file")
	if err := installFragile(build.Adapters, fragile); err != nil {
		t.Fatal(err)
	}
	c := testcluster.Start(t, 1, testcluster.WithBuild(build))
	in := t.TempDir()
	out := t.TempDir()
	for _, name := range []string{badName, "good"} {
		if err := os.WriteFile(filepath.Join(in, name), []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: fragile, endpoint: {directory: %q, crash_in: settle}, schedule: {every: 200ms}, to: [out]}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: %q}}
`, in, out))

	c.AwaitStatus(t, "an alert about the item", func(s *api.Status) bool {
		return slices.ContainsFunc(s.Attention, func(a api.Attention) bool { return strings.Contains(a.Text, "while settling") })
	})
	c.CLI(t, c.Nodes[0]).AwaitOutput(crashOutput, "events", "--kind", "adapter-exited")
	testcluster.AwaitFiles(t, out, 2)
}
