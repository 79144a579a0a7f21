package many

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// world is a cluster with many hosts. Each host reads its own directory, and all send to one
// directory.
type world struct {
	*testcluster.Cluster
	hosts int
	in    []cluster.Item
}

func newWorld(t testing.TB, nodes, hosts int) *world {
	t.Helper()
	w := &world{Cluster: testcluster.Start(t, nodes, testcluster.Adapters(t, "file"), testcluster.Failover), hosts: hosts}
	for _, d := range append(w.sources(), w.out()) {
		if err := os.MkdirAll(d, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

func (w *world) out() string { return filepath.Join(w.Dir, "out") }

func (w *world) sources() (dirs []string) {
	for i := range w.hosts {
		dirs = append(dirs, filepath.Join(w.Dir, "in", fmt.Sprintf("h%03d", i)))
	}
	return dirs
}

// deploy deploys all hosts. Changing every modifies all of them.
func (w *world) deploy(t testing.TB, every time.Duration) {
	t.Helper()
	var hosts, locations strings.Builder
	for i, dir := range w.sources() {
		fmt.Fprintf(&hosts, "  h%03d: {clustered: true}\n", i)
		fmt.Fprintf(&locations, "  in%03d: {host: h%03d, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: %v}, to: [out]}\n", i, i, dir, every)
	}
	app := fmt.Sprintf("hosts:\n  delivery: {}\n%sreceive_locations:\n%ssend_ports:\n"+
		"  out: {host: delivery, adapter: file, endpoint: {directory: %q, name: \"{{file.name}}\", if_exists: rename}}\n", &hosts, &locations, w.out())
	w.MustDeploy(t, app)
}

// put gives each location a file.
func (w *world) put(t testing.TB) {
	t.Helper()
	for i, dir := range w.sources() {
		name := fmt.Sprintf("order-%06d-%03d", len(w.in), i)
		staged := filepath.Join(dir, "."+name)
		if err := errors.Join(os.WriteFile(staged, []byte(name), 0o600), os.Rename(staged, filepath.Join(dir, name))); err != nil {
			t.Fatal(err)
		}
		w.in = append(w.in, cluster.Item{Name: name, Content: []byte(name)})
	}
}

// awaitActive waits until every host is running and has delivered its files exactly once.
func (w *world) awaitActive(t testing.TB, what string, within time.Duration) {
	t.Helper()
	t.Log(what)
	began := time.Now()
	w.put(t)
	var verdict cluster.Verdict
	await.Success(t, within, func() error {
		if verdict = w.verify(t); !verdict.OK() {
			return errors.New(verdict.String())
		}
		return nil
	})
	await.Success(t, within, func() error {
		s, err := w.Status(t.Context())
		if err != nil {
			return err
		}
		return allRun(s)
	})
	t.Logf("%s: all hosts active after %v", what, time.Since(began).Round(100*time.Millisecond))
}

// allRun returns an error if any host is not running.
func allRun(s *api.Status) error {
	var not []string
	for _, h := range s.Hosts {
		if h.State != "running" {
			not = append(not, fmt.Sprintf("%s is %s on %s (%s)", h.Name, h.State, h.Owner, h.Reason))
		}
	}
	if len(not) > 0 {
		return fmt.Errorf("%d hosts are not running, including %s", len(not), not[0])
	}
	return nil
}

// verify compares the outputs with the inputs.
func (w *world) verify(t testing.TB) cluster.Verdict {
	t.Helper()
	entries, err := os.ReadDir(w.out())
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		content, err := os.ReadFile(filepath.Join(w.out(), e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, cluster.Hash(content))
	}
	return cluster.Judge(w.in, out)
}

// leasesLost counts the leases that expired on running nodes, according to the logs.
func (w *world) leasesLost(t testing.TB) (lost int) {
	t.Helper()
	for _, n := range w.Nodes {
		log, err := os.ReadFile(n.LogFile())
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(log)) {
			if strings.Contains(line, "the lease could not be renewed") || strings.Contains(line, "this incarnation has expired") {
				t.Log(n.Name + ": " + strings.TrimSpace(line))
				lost++
			}
		}
	}
	return lost
}

// burn keeps every core busy until the test ends.
func burn(t testing.TB) {
	var wg sync.WaitGroup
	for range runtime.NumCPU() {
		wg.Go(func() {
			for n := uint64(1); t.Context().Err() == nil; {
				for range 1 << 20 {
					n = n*6364136223846793005 + 1442695040888963407
				}
				runtime.KeepAlive(n)
			}
		})
	}
	t.Cleanup(wg.Wait)
}
