// Package dependencies checks the mounts, ports and commands that hosts depend on.
//
// Every member checks continuously for all hosts that it may run, and records each change in the
// ledger. Everything else follows from there: placement avoids the node, its plans omit the host,
// and senders use another node's ports. A takeover therefore waits for no port or command.
//
// [Mounts] applies the check of a mount to the directories of endpoints, without depends_on.
package dependencies

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

const (
	// syncEvery is how often the monitor looks for a new deployment and for results to record.
	syncEvery      = 250 * time.Millisecond
	proposeTimeout = 5 * time.Second
)

// Config configures a Monitor.
type Config struct {
	Node     string
	Deployed *deployed.Cache
	// Incarnation returns the node's current incarnation.
	Incarnation func() string
	// Propose commits a command and waits until the replica has applied it.
	Propose func(context.Context, *pb.Command) error
	// CommandDir has the programs that may run, and Env is their environment.
	CommandDir string
	Env        []string
	// MissingEngine returns why this node cannot run a group's steps, or "". Optional.
	MissingEngine func(group string) string
	// UnreachablePartner describes a partner of a group that this node cannot reach, or returns "". Optional.
	UnreachablePartner func(group string) string
	// Hold delays all checks until it is closed. Optional.
	Hold <-chan struct{}
	Log  *slog.Logger
}

// Monitor checks dependencies on this node. Safe for concurrent use.
type Monitor struct {
	cfg     Config
	checker *checker
	running sync.WaitGroup

	mu     sync.Mutex
	probes map[string]*probe // by dependency ID; hosts with equal dependencies share a probe
}

// New returns a monitor that checks nothing until Run is called.
func New(cfg Config) *Monitor {
	return &Monitor{cfg: cfg, checker: newChecker(cfg.CommandDir, cfg.Env)}
}

// Run follows the deployment and records the results until ctx is done.
func (m *Monitor) Run(ctx context.Context) {
	if m.cfg.Hold != nil {
		select {
		case <-m.cfg.Hold:
		case <-ctx.Done():
			return
		}
	}
	defer m.checker.close()
	defer m.running.Wait()
	var followed *deployed.Version
	var wanted []config.HostDependency
	pause.Every(ctx, syncEvery, func() {
		var version *deployed.Version
		var recorded map[string]*pb.DependencyState // replaced, never modified
		incarnation, live := m.cfg.Incarnation(), false
		m.cfg.Deployed.View(func(s *pb.State) {
			session := s.GetSessions()[incarnation]
			version, recorded, live = m.cfg.Deployed.Now(s), session.GetDependencies(), session != nil && !session.GetExpired()
		})
		if version != nil && version != followed {
			followed, wanted = version, planning.DependenciesOn(version, m.cfg.Node)
			m.follow(ctx, wanted)
		}
		equal := func(a, b *pb.DependencyState) bool { return proto.Equal(a, b) }
		results := m.results(wanted)
		m.addUnready(results, recorded, followed)
		if live && !maps.EqualFunc(results, recorded, equal) {
			m.record(ctx, &pb.SetDependencies{Incarnation: incarnation, Dependencies: results})
		}
	})
}

func (m *Monitor) record(ctx context.Context, c *pb.SetDependencies) {
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	if err := m.cfg.Propose(ctx, &pb.Command{Kind: &pb.Command_SetDependencies{SetDependencies: c}}); err != nil {
		m.cfg.Log.Debug("cannot record the dependency checks yet; retrying", "error", err)
	}
}

// follow starts and stops probes. A dependency keeps its state if only its timing changes.
func (m *Monitor) follow(ctx context.Context, wanted []config.HostDependency) {
	m.mu.Lock()
	defer m.mu.Unlock()
	keyOf := func(d config.Dependency) string { return fmt.Sprint(d.Target(), d.Every, d.Timeout, d.Threshold) }
	bySpec, used, next := map[string]*probe{}, map[*probe]bool{}, map[string]*probe{}
	for _, p := range m.probes {
		bySpec[keyOf(p.spec)] = p
	}
	for _, d := range wanted {
		p := bySpec[keyOf(d.Dependency)]
		if p == nil {
			probing, stop := context.WithCancel(ctx)
			p = &probe{spec: d.Dependency, stop: stop, state: m.probes[d.ID].current(), log: m.cfg.Log.With("dependency", d.Name)}
			bySpec[keyOf(d.Dependency)] = p
			m.running.Go(func() { p.run(probing, m.checker) })
		}
		next[d.ID], used[p] = p, true
	}
	for _, p := range bySpec {
		if !used[p] {
			p.stop()
		}
	}
	m.probes = next
}

func (m *Monitor) stateOf(id string) state {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.probes[id].current()
}

// results returns the state of the dependencies that have been checked.
func (m *Monitor) results(wanted []config.HostDependency) map[string]*pb.DependencyState {
	results := map[string]*pb.DependencyState{}
	for _, d := range wanted {
		if s := m.stateOf(d.ID); !s.since.IsZero() {
			results[d.ID] = &pb.DependencyState{Host: d.Host, Name: d.Name, Error: s.failure, SinceMs: s.since.UnixMilli()}
		}
	}
	return results
}

// addUnready adds a failure for each group that this node may own, but whose steps it cannot run or whose
// partners it cannot reach.
func (m *Monitor) addUnready(results, recorded map[string]*pb.DependencyState, v *deployed.Version) {
	if v == nil {
		return
	}
	for _, g := range v.Groups {
		if len(g.PossibleOwners) > 0 && !slices.Contains(g.PossibleOwners, m.cfg.Node) {
			continue
		}
		add := func(name string, idOf, problem func(group string) string) {
			if problem == nil {
				return
			}
			if why := problem(g.Name); why != "" {
				id := idOf(g.Name)
				since := cmp.Or(recorded[id].GetSinceMs(), time.Now().UnixMilli())
				results[id] = &pb.DependencyState{Host: g.Hosts[0], Name: name, Error: why, SinceMs: since}
			}
		}
		add("step engines", planning.EnginesID, m.cfg.MissingEngine)
		add("partner check", planning.PartnersID, m.cfg.UnreachablePartner)
	}
}

// Check returns nil if a host may start a process or open an endpoint now. A nil Monitor allows
// everything.
func (m *Monitor) Check(ctx context.Context, host string) error {
	return m.checkAll(ctx, m.dependenciesOf(host))
}

// Pending describes the dependencies of a host whose latest checks did not pass. It does not block.
func (m *Monitor) Pending(host string) (all []string) {
	for _, d := range m.dependenciesOf(host) {
		if err := m.stateOf(d.ID).err(); err != nil {
			all = append(all, fmt.Sprintf("dependency %s of host %s is not met (%v)", d.Name, host, err))
		}
	}
	return all
}

func (m *Monitor) dependenciesOf(host string) []config.HostDependency {
	if m == nil || m.cfg.Deployed.Newest() == nil {
		return nil
	}
	return m.cfg.Deployed.Newest().Deployment.DependenciesOf(host)
}

func (m *Monitor) checkAll(ctx context.Context, dependencies []config.HostDependency) error {
	for _, d := range dependencies {
		err := m.stateOf(d.ID).err()
		if err == nil && d.Mount != "" { // a stale result could let the host write below the mount point
			err = m.checker.check(ctx, d.Dependency)
		}
		if err != nil {
			return fmt.Errorf("waiting for dependency %s: %w", d.Name, err)
		}
	}
	return nil
}
