package adapters

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// fileAdapters are the adapters that write files.
var fileAdapters = []string{"file", "ftp", "sftp", "smb"}

// eagerFlow is a backlog of numbered files, and a consumer that takes each file out of the
// destination as soon as it has a name without a leading dot.
type eagerFlow struct {
	name, in, out string
	ordered       bool
	written       int
	// kills counts the kills that found this flow with a backlog.
	kills   int
	backlog int
	put     func(name string, content []byte) error
	// objects, if set, lists the end of the flow that is not a directory.
	objects func() []string
	// cleanupLost means that the node has announced that markers may remain.
	cleanupLost bool

	mu       sync.Mutex
	arrivals []int
	damaged  []string
}

// numberedContent returns the content of a file. A few files are large enough to be spooled.
func numberedContent(n int) []byte {
	lines := 1 + n%97
	if n%97 == 20 {
		lines = 40_000
	}
	return bytes.Repeat(fmt.Appendf(nil, "%07d\n", n), lines)
}

func (f *eagerFlow) take(name string) {
	if strings.HasPrefix(name, ".") {
		return
	}
	path := filepath.Join(f.out, name)
	f.mu.Lock()
	defer f.mu.Unlock()
	content, err := os.ReadFile(path)
	f.record(name, content, cmp.Or(err, os.Remove(path)))
}

// record notes an arrival. The caller holds f.mu.
func (f *eagerFlow) record(name string, content []byte, err error) {
	first, _, _ := bytes.Cut(content, []byte("\n"))
	n, _ := strconv.Atoi(string(first))
	if err != nil || !bytes.Equal(content, numberedContent(n)) {
		f.damaged = append(f.damaged, fmt.Sprintf("%s (%d bytes, error %v)", name, len(content), err))
		return
	}
	f.arrivals = append(f.arrivals, n)
}

func (f *eagerFlow) arrived() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.arrivals) + len(f.damaged)
}

// awaitArrivals waits for a total number of files, and reports false if the flow stalls before that.
func (f *eagerFlow) awaitArrivals(ctx context.Context, total int) bool {
	for have := f.arrived(); have < total; have = f.arrived() {
		if !await.Every(ctx, 2*time.Millisecond, testcluster.Timeout, func() bool { return f.arrived() > have }) {
			return false
		}
	}
	return true
}

const eagerBacklog = 200

func (f *eagerFlow) refill(t testing.TB) {
	for target := f.arrived() + f.backlog; f.written < target; f.written++ {
		if err := f.put(fmt.Sprintf("%07d", f.written), numberedContent(f.written)); err != nil {
			t.Fatal(err)
		}
	}
}

// remaining returns the files at the source and the destination that must still disappear.
func (f *eagerFlow) remaining() (all []string) {
	for _, dir := range []string{f.in, f.out} {
		if dir == "" {
			all = append(all, f.objects()...)
			continue
		}
		files, _ := filepath.Glob(filepath.Join(dir, "*"))
		all = append(all, files...)
	}
	return slices.DeleteFunc(all, func(file string) bool { return f.cleanupLost && strings.HasSuffix(file, ".marker.part") })
}

// noteLostCleanups finds the ports whose host restarted after it had postponed a removal. See
// docs/reference/files.md. It reads the log, because a kill can come before the event is committed.
func noteLostCleanups(t testing.TB, n *cluster.Node, flows []*eagerFlow) {
	log, err := os.ReadFile(n.LogFile())
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range flows {
		_, later, _ := strings.Cut(string(log), "event=cleanup-postponed port="+f.name)
		if f.cleanupLost = strings.Contains(later, "took ownership of group"); f.cleanupLost {
			t.Logf("%s: the host restarted after a postponed cleanup, so markers may remain", f.name)
		}
	}
}

// violations adds the flow's violations to found, by kind.
func (f *eagerFlow) violations(found map[string][]string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	add := func(kind string, file any) { found[kind] = append(found[kind], fmt.Sprint(f.name, ": ", file)) }
	seen := map[int]bool{}
	for i, n := range f.arrivals {
		if seen[n] {
			add("duplicated", n)
		} else if f.ordered && i > 0 && n < f.arrivals[i-1] {
			add("reordered", fmt.Sprint(n, " after ", f.arrivals[i-1]))
		}
		seen[n] = true
	}
	for n := range f.written {
		if !seen[n] {
			add("lost", n)
		}
	}
	for _, file := range f.damaged {
		add("damaged", file)
	}
	for _, file := range f.remaining() {
		add("leftover", file)
	}
}

// newEnd creates a flow's source or destination, and returns the endpoint's properties.
type newEnd = func(f *eagerFlow, source bool) string

// serveEnds starts an adapter's server.
func serveEnds(t testing.TB, adapter string) newEnd {
	if slices.Contains(servers.ObjectAdapters, adapter) {
		return serveObjects(t, adapter)
	}
	folder := testserver.ServeFolders(t, adapter)
	return func(f *eagerFlow, source bool) (properties string) {
		if !source {
			properties, f.out = folder(f.name)
			watchNewFiles(t, f.out, f.take)
			return properties
		}
		properties, f.in = folder(f.name)
		f.put = func(name string, content []byte) error {
			next := f.in + "-next"
			return cmp.Or(os.WriteFile(next, content, 0o644), testserver.Chown(next), os.Rename(next, filepath.Join(f.in, name)))
		}
		return properties
	}
}

// startEagerFlows deploys an ordered and an unordered flow to the adapter, and one from it.
func startEagerFlows(t testing.TB, adapter string, end newEnd, options []testcluster.Option) (*testcluster.Cluster, []*eagerFlow) {
	ends := map[string]newEnd{"file": serveEnds(t, "file"), adapter: end}
	var flows []*eagerFlow
	var locations, ports string
	add := func(name, from, to, fileName string) {
		f := &eagerFlow{name: name, ordered: name == "ordered", backlog: eagerBacklog}
		source, destination := ends[from](f, true), ends[to](f, false)
		if to == "azureblob" { // with other names, a blob that a consumer has taken is in doubt
			fileName = "{{fairlead.id}}"
		}
		f.refill(t)
		flows = append(flows, f)
		locations += fmt.Sprintf("  %s-in: {host: h, adapter: %s, endpoint: {%s, stable_for: 0s, sort: name}, schedule: {every: 100ms}, ordered: %t, to: [%[1]s]}\n",
			name, from, source, f.ordered)
		ports += fmt.Sprintf("  %s: {host: h, adapter: %s, endpoint: {%s, name: %q, if_exists: replace}, ordered: %t, retry: {attempts: 100, interval: 200ms}}\n",
			name, to, destination, fileName, f.ordered)
	}
	add("ordered", "file", adapter, "{{file.name}}")
	add("unordered", "file", adapter, "{{fairlead.id}}")
	if adapter != "file" {
		add("inbound", adapter, "file", "{{"+adapter+".name}}")
	}
	c := testcluster.Start(t, 1, append([]testcluster.Option{testcluster.Failover}, options...)...)
	c.MustDeploy(t, "hosts: {h: {clustered: true, restart: {max: 10}}}\nreceive_locations:\n"+locations+"send_ports:\n"+ports)
	return c, flows
}

// The victims of a kill, besides the adapters.
const wholeNode, nodeProcess = "tree", "runtime"

// killAndRefill kills the victim, and refills the backlogs before it restarts. It returns false if
// the victim is not running.
func killAndRefill(t testing.TB, n *cluster.Node, victim string, flows []*eagerFlow) bool {
	check := func(err error) {
		if err != nil {
			t.Fatalf("kill %s: %v", victim, err)
		}
	}
	restart := n.Start
	if victim == wholeNode {
		check(n.Kill())
	} else {
		all, err := n.Processes()
		check(err)
		byName := map[string]cluster.Process{}
		for _, p := range slices.Backward(all) { // until its exec, a child looks like its parent
			byName[cmp.Or(p.Adapter, string(p.Part))] = p
		}
		parent := byName[nodeProcess]
		if victim == nodeProcess {
			parent = byName[string(cluster.Guardian)]
		}
		if byName[victim].PID == 0 || parent.PID == 0 {
			return false
		}
		check(parent.Signal(syscall.SIGSTOP))
		restart = func() error { return parent.Signal(syscall.SIGCONT) }
		if byName[victim].Signal(syscall.SIGKILL) != nil {
			check(restart())
			return false
		}
	}
	for _, f := range flows {
		if f.arrived() < f.written {
			f.kills++
		}
	}
	for _, f := range flows {
		// A listing during the refill could include a file but miss an earlier one.
		if !f.ordered || victim == "file" || victim == nodeProcess || victim == wholeNode {
			f.refill(t)
		}
	}
	check(restart())
	return true
}

// killUnderBacklog kills a node's processes at random moments while they deliver backlogs to eager
// consumers. It returns the affected files by kind of violation.
func killUnderBacklog(t testing.TB, adapter string, end newEnd, kills int, options ...testcluster.Option) map[string][]string {
	t.Helper()
	c, flows := startEagerFlows(t, adapter, end, options)
	random, victims := testcluster.Rand(t), []string{adapter, "file", nodeProcess, wholeNode}
	for kill := range kills {
		if kill%len(victims) == 0 { // the whole node stays last, because that resets the restart delays
			random.Shuffle(len(victims)-1, func(i, j int) { victims[i], victims[j] = victims[j], victims[i] })
		}
		f, victim := flows[random.IntN(len(flows))], victims[kill%len(victims)]
		target := min(f.written, f.arrived()+1+random.IntN(min(f.backlog/3, 1<<random.IntN(7)))) // often during recovery
		if !f.awaitArrivals(t.Context(), target) {
			t.Errorf("the %s flow stalled after %d kills, at %d of %d files", f.name, kill, f.arrived(), f.written)
			break
		}
		time.Sleep(time.Duration(random.Int64N(int64(30 * time.Millisecond)))) // any phase of the next batch
		await.Success(t, await.Limit, func() error {
			if !killAndRefill(t, c.Nodes[0], victim, flows) {
				return fmt.Errorf("%s is not running", victim)
			}
			return nil
		})
	}
	// A timeout shows up as violations.
	for _, f := range flows {
		f.awaitArrivals(t.Context(), f.written)
	}
	noteLostCleanups(t, c.Nodes[0], flows)
	await.Every(t.Context(), 100*time.Millisecond, testcluster.Timeout, func() bool {
		return !slices.ContainsFunc(flows, func(f *eagerFlow) bool { return len(f.remaining()) > 0 })
	})
	found := map[string][]string{}
	for _, f := range flows {
		t.Logf("%s: %d files, with a backlog at %d of %d kills", f.name, f.written, f.kills, kills)
		f.violations(found)
	}
	return found
}

// FAIRLEAD_KILLS sets the number of kills per adapter.
func TestAnEagerConsumerGetsEachFileOnceThroughKills(t *testing.T) {
	t.Parallel()
	kills, err := strconv.Atoi(cmp.Or(os.Getenv("FAIRLEAD_KILLS"), "8"))
	if err != nil {
		t.Fatalf("FAIRLEAD_KILLS: %v", err)
	}
	for _, adapter := range slices.Concat(fileAdapters, servers.ObjectAdapters) {
		t.Run(adapter, func(t *testing.T) {
			t.Parallel()
			for kind, files := range killUnderBacklog(t, adapter, serveEnds(t, adapter), kills, testcluster.Adapters(t, "file", adapter)) {
				t.Errorf("%d %s files, including %q", len(files), kind, files[:min(len(files), 10)])
			}
		})
	}
}

// BenchmarkKillsOfBaseline counts what TestAnEagerConsumerGetsEachFileOnceThroughKills would find in
// another build.
func BenchmarkKillsOfBaseline(b *testing.B) {
	kills, err := strconv.Atoi(cmp.Or(os.Getenv("FAIRLEAD_KILLS"), "20"))
	if err != nil {
		b.Fatalf("FAIRLEAD_KILLS: %v", err)
	}
	for _, adapter := range fileAdapters {
		b.Run(adapter, func(b *testing.B) {
			for b.Loop() {
				found := killUnderBacklog(b, adapter, serveEnds(b, adapter), kills, testcluster.Baseline(b))
				b.ReportMetric(float64(len(found["lost"])), "lost")
				b.ReportMetric(float64(len(found["duplicated"])), "duplicated")
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}
