package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// usualTrials is how many trials each cause of a takeover gets; TAKEOVER_TRIALS
// changes it.
const usualTrials = 30

// takeoverHost is the host that is taken over. Its group has the same name.
const takeoverHost = "intake"

// takeover is one cause of a host moving to another node.
type takeover struct {
	name string
	// leads is whether the owner must also be the Raft leader, or nil if it does not matter.
	leads *bool
	// inject applies the fault to the owner.
	inject func(ctx context.Context, s *takeoverStage, owner *cluster.Node) error
	// heal brings the owner back.
	heal func(ctx context.Context, s *takeoverStage, owner *cluster.Node) error
	// restarts is how often the policy restarts a failed host on the same node.
	restarts int
}

func takeovers() []takeover {
	yes, no := true, false
	nothing := func(context.Context, *takeoverStage, *cluster.Node) error { return nil }
	order := func(name string) func(context.Context, *takeoverStage, *cluster.Node) error {
		return func(ctx context.Context, s *takeoverStage, owner *cluster.Node) error {
			return s.order(ctx, owner, name)
		}
	}
	kill := func(_ context.Context, _ *takeoverStage, owner *cluster.Node) error {
		_, err := owner.SignalParts(syscall.SIGKILL, cluster.Runtime)
		return err
	}
	// The guardian backs off when its runtime crashes repeatedly, so each trial gets a new
	// guardian.
	start := func(_ context.Context, _ *takeoverStage, owner *cluster.Node) error {
		if owner.PID() != 0 {
			if err := owner.Kill(); err != nil {
				return err
			}
		}
		return owner.Start()
	}
	freeze := func(_ context.Context, _ *takeoverStage, owner *cluster.Node) error { return owner.Freeze() }
	thaw := func(_ context.Context, _ *takeoverStage, owner *cluster.Node) error { return owner.Thaw() }
	return []takeover{
		{name: "runtime-killed/leader-elsewhere", restarts: 1, leads: &no, inject: kill, heal: start},
		{name: "runtime-killed/it-led-too", restarts: 1, leads: &yes, inject: kill, heal: start},
		{
			name: "plugin-killed",
			inject: func(_ context.Context, _ *takeoverStage, owner *cluster.Node) error {
				return killAdapter(owner, "ftp")
			},
			heal: nothing,
		},
		{
			name: "moved", restarts: 1,
			inject: func(ctx context.Context, s *takeoverStage, _ *cluster.Node) error {
				_, err := s.c.Move(ctx, takeoverHost, "")
				return err
			},
			heal: nothing,
		},
		{name: "drained", restarts: 1, inject: order(api.NodeDrain), heal: order(api.NodeResume)},
		{name: "node-gone/leader-elsewhere", restarts: 1, leads: &no, inject: freeze, heal: thaw},
		{name: "node-gone/it-led-too", restarts: 1, leads: &yes, inject: freeze, heal: thaw},
	}
}

func killAdapter(owner *cluster.Node, adapter string) error {
	all, err := owner.Processes()
	for _, p := range all {
		if p.Adapter == adapter {
			return p.Signal(syscall.SIGKILL)
		}
	}
	return errors.Join(fmt.Errorf("no %s handler", adapter), err)
}

// BenchmarkTakeover measures, for each cause, the time from the fault to the new owner's first
// FTP command. It uses three nodes on one machine, an idle host and the lan profile. Times come
// from the server's journal, on the clock of the process that injects the fault. One iteration
// runs all trials for one cause.
func BenchmarkTakeover(b *testing.B) {
	if testing.Short() {
		b.Skip("needs the built binaries and some minutes")
	}
	b.Run("ordered", func(b *testing.B) {
		for _, kind := range []string{"jetstream", "rabbitmq", "embedded"} {
			b.Run(kind, func(b *testing.B) { benchmarkOrderedTakeover(b, kind) })
		}
	})
	for _, standby := range []string{"cold", "warm"} {
		b.Run(standby, func(b *testing.B) {
			for _, cause := range takeovers() {
				b.Run(cause.name, func(b *testing.B) {
					s := newTakeoverStage(b, "lan", standby, cause.restarts)
					for b.Loop() {
						measureTakeovers(b, func() (time.Duration, error) { return s.trial(cause) })
					}
				})
			}
		})
	}
}

// BenchmarkFastProfile is BenchmarkTakeover with the fast profile.
func BenchmarkFastProfile(b *testing.B) {
	for _, cause := range takeovers() {
		b.Run(cause.name, func(b *testing.B) {
			s := newTakeoverStage(b, "fast", "cold", cause.restarts)
			for b.Loop() {
				measureTakeovers(b, func() (time.Duration, error) { return s.trial(cause) })
			}
		})
	}
}

func takeoverTrials(b *testing.B) int {
	given := os.Getenv("TAKEOVER_TRIALS")
	if given == "" {
		return usualTrials
	}
	n, err := strconv.Atoi(given)
	if err != nil || n < 1 {
		b.Fatalf("TAKEOVER_TRIALS=%q: want a number of trials", given)
	}
	return n
}

// takeoverStage is a cluster that polls an FTP server, with the server's observations.
type takeoverStage struct {
	b   *testing.B
	c   *testcluster.Cluster
	rng *rand.Rand

	mu sync.Mutex
	// newest is the highest session number so far. logins holds the time of each session's first
	// command.
	newest uint32
	logins map[uint32]time.Time
	// arrived is closed and replaced at each login.
	arrived chan struct{}
}

func newTakeoverStage(b *testing.B, profile, standby string, restarts int) *takeoverStage {
	s := &takeoverStage{b: b, rng: testcluster.Rand(b), logins: map[uint32]time.Time{}, arrived: make(chan struct{})}
	server, err := ftpd.Start(ftpd.Config{Root: b.TempDir(), User: "tester", Password: "secret", Log: s.saw})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := server.Stop(); err != nil {
			b.Error(err)
		}
	})
	s.c = testcluster.Start(b, 3, testcluster.Profile(profile))
	// One connection, so that a new session is a new owner's.
	s.c.MustDeploy(b, fmt.Sprintf(`
hosts:
  intake:
    clustered: true
    standby: %s
    restart: {max: %d, within: 1m}
    failover: {max: 60, within: 1m, retry_after: 1m}
receive_locations:
  files:
    host: intake
    adapter: ftp
    endpoint: {address: %q, user: tester, password: secret, %s, connections: 1}
    schedule: {every: 100ms}
    to: [disk]
send_ports:
  disk: {host: intake, adapter: file, endpoint: {directory: %q}}
`, standby, restarts, server.Addr(), completeFiles, b.TempDir()), takeoverHost)
	return s
}

// saw is called by the server for every client event.
func (s *takeoverStage) saw(e ftpd.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.newest = max(s.newest, e.Session)
	if e.Command == "PASS" && e.Err == nil {
		s.logins[e.Session] = e.Time
		close(s.arrived)
		s.arrived = make(chan struct{})
	}
}

// sessions is the number of the newest session.
func (s *takeoverStage) sessions() uint32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.newest
}

// loginAfter waits for the first session with a higher number.
func (s *takeoverStage) loginAfter(ctx context.Context, session uint32) (time.Time, error) {
	for {
		s.mu.Lock()
		var first time.Time
		for number, at := range s.logins {
			if number > session && (first.IsZero() || at.Before(first)) {
				first = at
			}
		}
		arrived := s.arrived
		s.mu.Unlock()
		if !first.IsZero() {
			return first, nil
		}
		select {
		case <-arrived:
		case <-ctx.Done():
			return first, fmt.Errorf("no node logged in to the FTP server: %w", ctx.Err())
		}
	}
}

// measureTakeovers runs the trials and reports their distribution.
func measureTakeovers(b *testing.B, trial func() (time.Duration, error)) {
	trials := takeoverTrials(b)
	gaps := make([]time.Duration, 0, trials)
	for len(gaps) < trials {
		gap, err := trial()
		if err != nil {
			b.Fatalf("trial %d: %v", len(gaps)+1, err)
		}
		gaps = append(gaps, gap)
	}
	slices.Sort(gaps)
	for _, q := range []struct {
		name string
		at   float64
	}{{"min", 0}, {"median", 0.5}, {"p95", 0.95}, {"max", 1}} {
		// Nearest-rank percentile.
		i := max(0, int(q.at*float64(len(gaps))+0.999999)-1)
		b.ReportMetric(float64(gaps[i].Microseconds())/1000, q.name+"-ms")
	}
	b.ReportMetric(0, "ns/op") // not meaningful, since an iteration has many trials
	b.ReportMetric(float64(len(gaps)), "trials")
}

// trial injects the fault once and then restores the cluster.
func (s *takeoverStage) trial(cause takeover) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(s.b.Context(), 90*time.Second)
	defer cancel()
	owner, err := s.ready(ctx, cause.leads)
	if err != nil {
		return 0, err
	}
	// Inject the fault at a random point between polls, renewals and heartbeats.
	select {
	case <-time.After(time.Duration(s.rng.IntN(600)) * time.Millisecond):
	case <-ctx.Done():
	}
	before, at := s.sessions(), time.Now()
	if err := cause.inject(ctx, s, owner); err != nil {
		return 0, fmt.Errorf("%s of %s: %w", cause.name, owner.Name, err)
	}
	login, err := s.loginAfter(ctx, before)
	if err != nil {
		return 0, err
	}
	if _, err := s.c.WaitStatus(ctx, "another node owns it", cluster.OwnedBy(takeoverHost, owner.Name)); err != nil {
		return 0, err
	}
	if err := cause.heal(ctx, s, owner); err != nil {
		return 0, fmt.Errorf("bring back %s: %w", owner.Name, err)
	}
	return login.Sub(at), nil
}

// ready waits until the cluster is complete and stable. It moves the host if necessary, so that
// the owner is or is not the leader, as leads requires.
func (s *takeoverStage) ready(ctx context.Context, leads *bool) (*cluster.Node, error) {
	for {
		st, err := s.settled(ctx)
		if err != nil {
			return nil, err
		}
		owner := cluster.Owner(st, takeoverHost)
		if leads == nil || (owner == st.Cluster.Leader) == *leads {
			return s.c.Node(owner), nil
		}
		to := st.Cluster.Leader
		for _, n := range s.c.Nodes {
			if !*leads && n.Name != st.Cluster.Leader {
				to = n.Name
			}
		}
		if _, err := s.c.Move(ctx, takeoverHost, to); err != nil {
			return nil, fmt.Errorf("move to %s: %w", to, err)
		}
		if err := s.unpin(ctx); err != nil {
			return nil, err
		}
	}
}

// settled waits until all nodes have rejoined and the owner and leader have been stable for a
// while. It undoes the effects of earlier trials, such as a quarantine.
func (s *takeoverStage) settled(ctx context.Context) (*api.Status, error) {
	const steady = time.Second
	var since time.Time
	var last string
	return s.c.WaitStatus(ctx, "the cluster is stable", func(st *api.Status) bool {
		now := fmt.Sprint(st.Cluster.Leader, cluster.Owner(st, takeoverHost))
		for _, n := range st.Nodes {
			now += n.Incarnation
			switch n.State {
			case "alive":
			case "quarantined", "draining":
				_ = s.order(ctx, s.c.Node(n.Name), api.NodeResume) // verified by the next check
				since = time.Time{}
				return false
			default:
				since = time.Time{}
				return false
			}
		}
		if now != last || since.IsZero() || !cluster.Running(takeoverHost)(st) {
			last, since = now, time.Now()
		}
		return time.Since(since) >= steady
	})
}

// order sends a node command through a different node, since the command may make its target leave.
func (s *takeoverStage) order(ctx context.Context, about *cluster.Node, order string) error {
	return s.c.CallAny(ctx, func(ctx context.Context, c *api.Client) error {
		_, err := c.SetNode(ctx, about.Name, order)
		return err
	})
}

// unpin re-enables automatic placement of the host.
func (s *takeoverStage) unpin(ctx context.Context) error {
	return s.c.CallAny(ctx, func(ctx context.Context, c *api.Client) error {
		_, err := c.SetHost(ctx, takeoverHost, api.HostResume)
		return err
	})
}
