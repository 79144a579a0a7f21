//go:build linux

package combinations

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	// commandWithin is the timeout for a command, including retries while a node starts.
	commandWithin = testcluster.Timeout
	lookEvery     = 60 * time.Millisecond
	secretName    = "account"
)

// options are the settings of a run that are not part of its scenario.
type options struct {
	// bin contains fairlead and the adapters directory.
	bin string
	// timeout is how long a run waits without any progress before it reports a violation.
	timeout time.Duration
	// stopAt ends the run at the first violation of this kind.
	stopAt string
	// stores has the object servers, by adapter.
	stores map[string]*servers.ObjectStore
}

// outcome is the result of a run.
type outcome struct {
	violations []violation
	summary    string
	// log has the events with their times. dir has the places and the nodes' logs.
	log []string
	dir string
}

func (o outcome) has(kind string) bool {
	return slices.ContainsFunc(o.violations, func(v violation) bool { return v.kind == kind })
}

// run executes one scenario. Only the consumers work in other goroutines.
type run struct {
	ctx context.Context
	options
	outcome
	history
	s       scenario
	began   time.Time
	symbols map[string]string
	world   *world
	cluster *testcluster.Cluster

	// applied is the newest deployment that all nodes are known to have applied.
	applied int
	// stopped has the IDs of what a stop event has stopped.
	stopped map[string]bool
	// resumes has the last resume of each message, by ID.
	resumes map[string]resume
	// downSince has the start of each place's first outage.
	downSince map[string]time.Time
	// smallDisk is the data directory if it is on a file system that can be filled.
	smallDisk string
	diskFull  bool
	// nodeDisks has the data directories by node, if the scenario has Disks.
	nodeDisks map[string]*disks.Disk
	// lastEvent is the index of the newest event that has been read.
	lastEvent uint64
	// saved is the latest backup, or nil.
	saved *backup
	// consumed has the exact messages that consumers have taken, to compare with receipts.
	consumed []consumed
	// outcomes counts the messages in the history at the end.
	outcomes map[string]int
}

// errRefused ends a run whose first deployment was refused.
var errRefused = errors.New("the first deployment was refused")

// execute runs a scenario. The caller removes the outcome's directory.
func execute(ctx context.Context, s scenario, o options) outcome {
	r := &run{ctx: ctx, options: o, s: s, began: time.Now(), stopped: map[string]bool{}, resumes: map[string]resume{}}
	r.downSince = map[string]time.Time{}
	r.arrivals, r.garbage = map[string]map[int][]arrival{}, map[string][]string{}
	var err error
	if r.dir, err = os.MkdirTemp("", "fl-co-"); err != nil { // short, because of the sockets
		return outcome{violations: []violation{{failed, err.Error()}}}
	}
	r.world = newWorld(r.dir, s)
	r.world.stores = o.stores
	r.strict = s.Strict
	err = r.play()
	r.close()
	if err != nil && !errors.Is(err, errRefused) {
		r.report(failed, "%v", err)
	}
	if errors.Is(err, errRefused) {
		r.summary = r.log[len(r.log)-1]
	} else {
		r.summary = fmt.Sprintf("%d inputs, %d arrivals, %d deployments, %d faults, %d messages resumed", len(r.inputs), r.world.arrived.Load(), len(r.versions), len(r.faults), len(r.resumes))
		r.summary += fmt.Sprint(", outcomes ", r.outcomes)
	}
	return r.outcome
}

func (r *run) play() error {
	if err := r.startCluster(); err != nil {
		return err
	}
	if err := r.world.prepare(r.s.Deployment); err != nil {
		return err
	}
	for _, e := range r.s.Backlog {
		if err := r.put(e); err != nil {
			return err
		}
	}
	if err := r.deploy(r.s.Deployment, 0); err != nil {
		return err
	}
	if len(r.versions) == 0 {
		return errRefused
	}
	for _, e := range r.s.Events {
		if r.has(r.stopAt) {
			return nil
		}
		if e.Do != "kill" { // which finds its processes first
			r.awaitArrivals(e.After)
		}
		r.logf("%v", e)
		if err := actions[e.Do](r, e); err != nil {
			return fmt.Errorf("%v: %w", e, err)
		}
	}
	return r.finish()
}

func (r *run) startCluster() error {
	binary, err := os.ReadFile(filepath.Join(r.bin, "adapters", "fairlead-adapter-file"))
	if err != nil {
		return err
	}
	r.symbols = symbols(r.began, fmt.Sprintf("%x", sha256.Sum256(binary)))
	if r.s.has("fill") {
		r.mountSmallDisk()
	}
	if err := r.mountNodeDisks(); err != nil {
		return err
	}
	// The names of places start with their adapter. Installing the others would only slow the start.
	source := r.s.String()
	build, err := testcluster.BuildIn(r.bin).Filter(filepath.Join(r.dir, "adapters"), func(adapter string) bool {
		return adapter == "file" || strings.Contains(source, adapter) || adapter == "queue" && strings.Contains(source, "nats-") ||
			adapter == "http-poll" && strings.Contains(source, polledAPI+"-") || adapter == "fairlead-batch" && strings.Contains(source, "batch")
	})
	if err != nil {
		return err
	}
	if err := installFragile(build.Adapters, source); err != nil {
		return err
	}
	nodes := max(r.s.Nodes, 1)
	r.cluster, err = testcluster.Launch(build, r.dir, nodes, r.s.lease, func(cfg *cluster.Config) {
		// A node that has joined with a token would need a new one after a restore.
		cfg.Join = nodes > 1 && !r.s.has("restore")
		cfg.QueueServers = usesQueueServer(r.s.Deployment) || nodes > 1 && hasLookups(r.s.Deployment)
		cfg.Wrap = func(node int, command []string) []string {
			return append([]string{"env", "FAIRLEAD_NODE__ADAPTER_PUSH=true", nodeIPVariable + "=" + nodeIP(node)}, command...)
		}
	})
	if err != nil {
		return err
	}
	if err := r.awaitNodes(); err != nil {
		return err
	}
	return r.changeSecret(event{})
}

// lease selects a short lease if the scenario waits for one to expire.
func (s scenario) lease(cfg *cluster.Config) {
	if s.has("kill") && !s.LowCPU || s.has("fill") { // a full disk also stops the ledger
		testcluster.Failover(cfg)
	}
}

// mountSmallDisk needs the right to mount. Without it, fill events have no effect.
func (r *run) mountSmallDisk() {
	dir := filepath.Join(r.dir, "node-a", "data")
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		err = syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=64m,mode=700")
	}
	if err != nil {
		r.logf("the disk will not be filled: mount a tmpfs: %v", err)
		return
	}
	r.smallDisk = dir
}

func (r *run) close() {
	if r.cluster != nil {
		_ = r.cluster.Close()
		for _, n := range r.cluster.Nodes {
			log, _ := os.ReadFile(n.LogFile())
			if i := bytes.Index(log, []byte("panic: ")); i >= 0 {
				r.report(failed, "%s: %s", n.Name, log[i:min(i+1000, len(log))])
			}
		}
	}
	r.world.close()
	for _, d := range r.nodeDisks {
		_ = d.Close()
	}
	if r.smallDisk != "" {
		_ = syscall.Unmount(r.smallDisk, syscall.MNT_DETACH)
	}
}

func (r *run) logf(format string, args ...any) {
	r.log = append(r.log, time.Now().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
}

// report records a violation. Three examples of each kind are enough.
func (r *run) report(kind, format string, args ...any) {
	v, n := violation{kind, fmt.Sprintf(format, args...)}, 0
	for _, known := range r.violations {
		if known.kind == kind {
			n++
		}
	}
	if n < 3 && !slices.Contains(r.violations, v) {
		r.violations = append(r.violations, v)
		r.logf("VIOLATION %s: %s", kind, v.detail)
	}
}

// awaitArrivals delays an event until n messages arrive. Its timeout is short, since traffic may
// be blocked or finished.
func (r *run) awaitArrivals(n int) {
	want := r.world.arrived.Load() + int64(n)
	await.Every(r.ctx, r.s.interval(time.Millisecond), r.s.interval(600*time.Millisecond), func() bool { return r.world.arrived.Load() >= want })
}

// once calls the API of the first node that runs.
func (r *run) once(call func(context.Context, *api.Client) error) error {
	for _, n := range r.cluster.Nodes {
		if n.PID() != 0 {
			return testcluster.Call(r.ctx, n, call)
		}
	}
	return errors.New("no node runs")
}

// command retries a call until it succeeds, or until a deployment is found to be invalid.
func (r *run) command(call func(context.Context, *api.Client) error) (err error) {
	await.Every(r.ctx, r.s.interval(lookEvery), commandWithin, func() bool {
		err = r.once(call)
		return err == nil || findings(err) != ""
	})
	return err
}

func findings(err error) string {
	if p, ok := errors.AsType[*api.Problem](err); ok {
		return strings.Join(slices.DeleteFunc(slices.Clone(p.Findings), func(f string) bool { return strings.Contains(f, "warning: ") }), "; ")
	}
	return ""
}

// awaitNodes waits until all nodes run and vote. It resumes those that are drained or quarantined.
func (r *run) awaitNodes() error {
	for _, n := range r.cluster.Nodes {
		if n.PID() == 0 {
			if err := n.Start(); err != nil {
				return err
			}
		}
	}
	for _, n := range r.cluster.Nodes {
		var s *api.Status
		var err error
		if !await.Every(r.ctx, r.s.interval(lookEvery), commandWithin, func() bool {
			if s, err = n.Status(r.ctx); err != nil || !s.Cluster.Quorum || len(s.Cluster.Voters) < len(r.cluster.Nodes) {
				return false
			}
			return !slices.ContainsFunc(s.Nodes, func(ns api.NodeStatus) bool {
				if ns.State == "quarantined" || ns.State == "draining" || ns.State == "paused" {
					_ = r.once(setNode(ns.Name, api.NodeResume))
				}
				return ns.State != "alive"
			})
		}) {
			return fmt.Errorf("%s is not ready after %v: status %+v, error %v", n.Name, commandWithin, s, err)
		}
	}
	return nil
}

func setNode(name, command string) func(context.Context, *api.Client) error {
	return func(ctx context.Context, c *api.Client) error {
		_, err := c.SetNode(ctx, name, command)
		return err
	}
}
