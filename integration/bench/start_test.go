package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// firstFlow is the README's first flow.
const firstFlow = `receive_locations:
  inbox: {adapter: file, endpoint: {directory: in}, to: [outbox]}
send_ports:
  outbox:
    adapter: file
    endpoint: {directory: out, name: "{{filename}}", if_exists: rename}
`

// BenchmarkStart compares the time to a first result with all adapters installed and with only the
// one that the flow uses. The ratios should stay below 1.5.
func BenchmarkStart(b *testing.B) {
	all := testcluster.Current(b)
	one := testcluster.Build{Binary: all.Binary, Adapters: testcluster.AdapterDir(b, "file")}
	seconds := map[string][]float64{}
	for range benchRounds(b, 5) {
		for name, build := range map[string]testcluster.Build{"all": all, "one": one} {
			validate := timeValidate(b, build)
			fresh, restart := timeFirstDeliveries(b, build)
			for what, took := range map[string]time.Duration{"validate": validate, "fresh": fresh, "restart": restart} {
				seconds[what+"-"+name] = append(seconds[what+"-"+name], took.Seconds())
			}
		}
	}
	b.ReportMetric(0, "ns/op")
	for _, what := range []string{"validate", "fresh", "restart"} {
		withAll, withOne := medianOf(seconds[what+"-all"]), medianOf(seconds[what+"-one"])
		b.ReportMetric(withAll, what+"-all-s")
		b.ReportMetric(withOne, what+"-one-s")
		b.ReportMetric(withAll/withOne, what+"-ratio")
	}
}

func timeValidate(b *testing.B, build testcluster.Build) time.Duration {
	file := filepath.Join(b.TempDir(), "app.yaml")
	mustSucceed(b, os.WriteFile(file, []byte(firstFlow), 0o600))
	cmd := exec.CommandContext(b.Context(), build.Binary, "validate", "--adapters", build.Adapters, file)
	began := time.Now()
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != 2 { // the flow has no base_directory
		b.Fatalf("validate: %v, want status 2:\n%s", err, out)
	}
	return time.Since(began)
}

// timeFirstDeliveries returns the time from a node's start to its first delivery: with an empty data
// directory and an immediate deployment, and after a restart.
func timeFirstDeliveries(b *testing.B, build testcluster.Build) (fresh, restart time.Duration) {
	dir := b.TempDir()
	mustSucceed(b, os.Mkdir(filepath.Join(dir, "in"), 0o700))
	mustSucceed(b, os.Mkdir(filepath.Join(dir, "out"), 0o700))
	put := func(name string) {
		path, old := filepath.Join(dir, "in", name), time.Now().Add(-time.Hour)
		mustSucceed(b, os.WriteFile(path, []byte(name), 0o600))
		mustSucceed(b, os.Chtimes(path, old, old))
		prepareMachine(b, 0)
	}
	awaitDelivery := func(name string) {
		isDelivered := func() bool {
			_, err := os.Stat(filepath.Join(dir, "out", name))
			return err == nil
		}
		if !await.Every(b.Context(), 5*time.Millisecond, testcluster.Timeout, isDelivered) {
			b.Fatalf("%s was not delivered", name)
		}
	}
	defaults := func(cfg *cluster.Config) {
		cfg.Profile = "lan"
		cfg.Wrap = func(_ int, command []string) []string {
			return append([]string{"env", "FAIRLEAD_ADAPTER_COPIES=on"}, command...)
		}
	}

	put("first")
	began := time.Now()
	c, err := testcluster.Launch(build, filepath.Join(dir, "cluster"), 1, defaults)
	mustSucceed(b, err)
	defer c.Close()
	c.MustDeploy(b, fmt.Sprintf("base_directory: %q\n%s", dir, firstFlow))
	awaitDelivery("first")
	fresh = time.Since(began)

	c.Stop(b, c.Nodes[0])
	put("second")
	began = time.Now()
	mustSucceed(b, c.Nodes[0].Start())
	awaitDelivery("second")
	return fresh, time.Since(began)
}
