package peers

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A node works only with a ledger of at least [ledger.MinVersion], and only beside nodes of a supported
// release. This file enforces both, so that no other code checks either.

const (
	// raiseEvery is how often a node checks whether it can raise the ledger to its minimum version.
	raiseEvery = 50 * time.Millisecond
	// firstRegistrationWithin is how long that waits for a server that has never registered, so that the
	// first deployment of a new cluster finds every founder. An operator could not remove such a server.
	firstRegistrationWithin = 5 * time.Second
	// raisedWithin is how long a command waits for the ledger's minimum version.
	raisedWithin = 2 * firstRegistrationWithin
)

// Upgraded reports whether the ledger has reached its minimum version. No host may start earlier.
func (p *Peers) Upgraded() bool { return p.Version() >= ledger.MinVersion }

// AwaitUpgrade returns nil once this node may change the cluster, or else an error that says what to do.
// It waits briefly, because a new, restored or upgraded cluster needs a moment. Propose calls it too.
func (p *Peers) AwaitUpgrade(ctx context.Context) error {
	if p.Upgraded() {
		return p.checkReleases()
	}
	ctx, cancel := context.WithTimeout(ctx, raisedWithin)
	defer cancel()
	var blocker *alerts.UpgradeBlocker
	late := p.Await(ctx, func() bool {
		blocker = p.UpgradeBlocker()
		return blocker != nil || p.Upgraded()
	})
	switch {
	case blocker != nil:
		return blocked(blocker)
	case late == nil:
		return nil
	case p.cfg.Ledger.Leader() == "":
		return api.Unavailable("%v", ErrNoLeader)
	}
	return api.Unavailable("the ledger has not reached version %d yet: try again in a moment", ledger.MinVersion)
}

func blocked(b *alerts.UpgradeBlocker) error {
	return api.Unavailable("the upgrade is blocked, because %s; %s", b.Cause, b.Action)
}

// admit returns an error if a command must wait for the upgrade. The others are needed to get there, and
// every ledger version applies them.
func (p *Peers) admit(ctx context.Context, c *pb.Command) error {
	switch c.GetKind().(type) {
	case nil, *pb.Command_Grant, *pb.Command_Release, *pb.Command_Leave, *pb.Command_SetNode, *pb.Command_Upgrade:
		return nil
	case *pb.Command_Register:
		isNew := false
		p.cfg.Ledger.View(func(s *pb.State) { isNew = s.GetSessions()[c.GetRegister().GetSession().GetIncarnation()] == nil })
		if isNew {
			return p.checkReleases()
		}
	}
	return p.AwaitUpgrade(ctx)
}

// checkReleases keeps a starting node out of a cluster in which unsupported releases still work. Their
// leader would assign hosts to it.
func (p *Peers) checkReleases() error {
	if p.registeredAt.Load() != 0 {
		return nil
	}
	if b := p.unsupportedNodes(); b != nil {
		return blocked(b)
	}
	return nil
}

// UpgradeBlocker returns what an operator must fix to complete an upgrade, or nil.
func (p *Peers) UpgradeBlocker() *alerts.UpgradeBlocker {
	if p.cfg.Ledger.Leader() == "" {
		return nil // the replica may be stale
	}
	if b := p.unsupportedNodes(); b != nil || p.Upgraded() || !p.hasRegistered() {
		return b
	}
	cause := fmt.Sprintf("no host starts until the ledger is raised from version %d to %d", p.Version(), ledger.MinVersion)
	_, absent, _ := p.behind(ledger.MinVersion) // nothing is known after an error
	if absent = p.known(absent); len(absent) > 0 {
		return &alerts.UpgradeBlocker{
			Cause:      cause + ", which waits for " + strings.Join(absent, ", "),
			Action:     "start each of these nodes with this release, or remove it permanently with `fairlead node remove`",
			HoldsHosts: true,
		}
	}
	if err := p.raiseError.Load(); err != nil {
		return &alerts.UpgradeBlocker{Cause: cause + ", which failed: " + (*err).Error(), Action: "fix the cause; retrying automatically", HoldsHosts: true}
	}
	return nil
}

// known returns those of the nodes that the ledger has a record of.
func (p *Peers) known(nodes []string) []string {
	p.cfg.Ledger.View(func(s *pb.State) {
		nodes = slices.DeleteFunc(nodes, func(node string) bool { return s.GetNodes()[node] == nil })
	})
	return nodes
}

// unsupportedNodes describes the running nodes of unsupported releases, or returns nil. A session can
// outlast its process, so gossip must confirm it.
func (p *Peers) unsupportedNodes() *alerts.UpgradeBlocker {
	versions := map[string]string{}
	p.cfg.Ledger.View(func(s *pb.State) {
		for _, session := range s.GetSessions() {
			if !session.GetExpired() && !ledger.IsSupported(session) && session.GetNode() != p.cfg.Node {
				versions[session.GetNode()] = session.GetVersion()
			}
		}
	})
	var running []string
	for node, version := range versions {
		if p.cfg.Runs(node, version) {
			running = append(running, node)
		}
	}
	if len(running) == 0 {
		return nil
	}
	slices.Sort(running)
	return &alerts.UpgradeBlocker{
		Cause:      "a release before " + ledger.MinRelease + " still runs on " + strings.Join(running, ", "),
		Action:     "stop these nodes, and start them with this release",
		HoldsHosts: !p.Upgraded() || p.registeredAt.Load() == 0,
	}
}

// refuseRelease returns a [ledger.ErrTooOld] for a session of an unsupported release, whose node then
// exits. The state machine cannot decide this, because it must still replay such registrations.
func refuseRelease(s *pb.Session) error {
	if s == nil || ledger.IsSupported(s) {
		return nil
	}
	return fmt.Errorf("node %s runs a release before %s, which this cluster refuses: %w", s.GetNode(), ledger.MinRelease, ledger.ErrTooOld)
}

// hasRegistered reports whether the replica has applied this node's registration, and so has caught up.
func (p *Peers) hasRegistered() (applied bool) {
	index := p.registeredAt.Load()
	p.cfg.Ledger.View(func(s *pb.State) { applied = index != 0 && s.GetIndex() >= index })
	return applied
}

// RaiseVersion raises the ledger to its minimum version as soon as every node supports that. It returns
// when the ledger has the version, or when ctx is done. Every node runs it, because the leader's release
// may wait for an operator instead.
func (p *Peers) RaiseVersion(ctx context.Context, log *slog.Logger) {
	var logged alerts.UpgradeBlocker
	registered := time.Now()
	for attempts := 0; !p.Upgraded(); {
		older, absent, err := p.behind(ledger.MinVersion)
		if time.Since(registered) > firstRegistrationWithin {
			absent = p.known(absent)
		}
		if !p.hasRegistered() {
			registered = time.Now()
		} else if err == nil && len(older)+len(absent) == 0 {
			p.raiseOnce(ctx, log)
			attempts++
		}
		if b := p.UpgradeBlocker(); b != nil && *b != logged {
			logged = *b
			log.Warn("the upgrade is blocked", "cause", b.Cause, "action", b.Action)
		}
		if !pause.For(ctx, pause.Doubling(raiseEvery, upgradeWithin, attempts)) {
			return
		}
	}
}

func (p *Peers) raiseOnce(ctx context.Context, log *slog.Logger) {
	command, err := p.cfg.Ledger.UpgradeCommand(ledger.MinVersion)
	if err != nil {
		p.raiseError.Store(&err)
		return
	}
	p.raiseError.Store(nil)
	ctx, cancel := context.WithTimeout(ctx, upgradeWithin)
	defer cancel()
	if err := p.ProposeAndApply(ctx, command); err != nil { // another node was faster, or the leader has changed
		log.Debug("ledger not upgraded yet", "error", err)
	}
}
