package bench

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// pauseDeployment has a steady location that no variant changes. It shares its host and adapter
// process with everything that does change, and with a neighbor that waits for a slow port.
const pauseDeployment = `
hosts: {h: {clustered: true, drain_timeout: 10s}}
receive_locations:
  steady: {host: h, adapter: file, endpoint: {directory: %[1]s/steady, stable_for: 0s}, schedule: {every: 500ms}}
  bulk: {host: h, adapter: file, endpoint: {directory: %[1]s/bulk, stable_for: 0s}, schedule: {every: %[2]ds}, to: [slow]}
  idle: {host: h, adapter: file, endpoint: {directory: %[1]s/idle}, schedule: {every: %[3]ds}, to: [other]}
send_ports:
  out: {host: h, adapter: file, rate: 200/s, endpoint: {directory: %[1]s/out, name: "{{file.name}}", if_exists: replace}}
  slow: {host: h, adapter: file, rate: 1/m, endpoint: {directory: %[1]s/slow}}
  other: {host: h, adapter: file, max_in_flight: %[4]d, endpoint: {directory: %[1]s/other}}
routes:
  - {when: "true", to: [out]}
  - {when: 'context["file.name"] == "never-%[5]d"', to: [other]}
`

// BenchmarkPauseDuringDeployments reports the longest time between two arrivals of an untouched
// location, which has a backlog and delivers 200 files a second. One iteration is five deployments
// of one kind; "nothing" shows the machine's noise. FAIRLEAD_BIN names the bin directory of another
// build.
func BenchmarkPauseDuringDeployments(b *testing.B) {
	if testing.Short() {
		b.Skip("needs the built binaries and a minute")
	}
	for kind, name := range []string{"slow-neighbor", "idle-neighbor", "other-port", "routes", "nothing"} {
		b.Run(name, func(b *testing.B) {
			root := b.TempDir()
			for _, dir := range []string{"steady", "bulk", "idle", "out", "slow", "other"} {
				if err := os.Mkdir(filepath.Join(root, dir), 0o700); err != nil {
					b.Fatal(err)
				}
			}
			for i := range 40 {
				dropFile(b, filepath.Join(root, "bulk"), i)
			}
			c := testcluster.Start(b, 1, func(cfg *cluster.Config) {
				if bin := os.Getenv("FAIRLEAD_BIN"); bin != "" {
					cfg.Binary, cfg.Adapters = filepath.Join(bin, "fairlead"), filepath.Join(bin, "adapters")
				}
				cfg.Profile = "lan"
			})
			values := [5]int{1, 1, 1, 1}
			source := func() string { return fmt.Sprintf(pauseDeployment, root, values[0], values[1], values[2], values[3]) }
			c.MustDeploy(b, source(), "h")
			flow := startSteadyFlow(b, root)
			flow.await(400) // past the rate's initial burst
			flow.takeLongest()
			for b.Loop() {
				for range 5 {
					values[kind]++
					c.MustDeploy(b, source(), "h")
					flow.await(300)
				}
			}
			b.ReportMetric(float64(flow.takeLongest().Microseconds())/1000, "longest-pause-ms")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// steadyBacklog is how many files wait at the steady location: more than it delivers between polls.
const steadyBacklog = 500

// steadyFlow takes the files that arrive, and replaces each at the source.
type steadyFlow struct {
	b *testing.B

	mu      sync.Mutex
	arrived int
	last    time.Time
	longest time.Duration
}

func startSteadyFlow(b *testing.B, root string) *steadyFlow {
	f := &steadyFlow{b: b, last: time.Now()}
	for i := range steadyBacklog {
		dropFile(b, filepath.Join(root, "steady"), i)
	}
	ctx, cancel := context.WithCancel(b.Context())
	var consumer sync.WaitGroup
	b.Cleanup(func() { cancel(); consumer.Wait() })
	consumer.Go(func() {
		pause.Every(ctx, time.Millisecond, func() {
			files, _ := filepath.Glob(filepath.Join(root, "out", "[0-9]*"))
			for _, file := range files {
				if os.Remove(file) == nil {
					dropFile(b, filepath.Join(root, "steady"), steadyBacklog+f.noteArrival())
				}
			}
		})
	})
	return f
}

func (f *steadyFlow) noteArrival() (count int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.longest, f.last = max(f.longest, time.Since(f.last)), time.Now()
	f.arrived++
	return f.arrived
}

func (f *steadyFlow) count() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.arrived
}

// await waits for n more files.
func (f *steadyFlow) await(n int) {
	want := f.count() + n
	await.Success(f.b, time.Minute, func() error {
		if missing := want - f.count(); missing > 0 {
			return fmt.Errorf("%d files have not arrived", missing)
		}
		return nil
	})
}

// takeLongest returns the longest pause since the last call.
func (f *steadyFlow) takeLongest() (longest time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	longest, f.longest = f.longest, 0
	return longest
}

// dropFile makes a small file appear atomically.
func dropFile(b *testing.B, dir string, n int) {
	hidden := filepath.Join(dir, ".new")
	if err := os.WriteFile(hidden, []byte("x"), 0o600); err != nil {
		b.Error(err)
	}
	if err := os.Rename(hidden, filepath.Join(dir, strconv.Itoa(n))); err != nil {
		b.Error(err)
	}
}
