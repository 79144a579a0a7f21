package peers

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// upgradeWithin is how long an operation waits for an imminent ledger upgrade, as in a new cluster,
// or for the last upgraded node to register.
const upgradeWithin = 5 * time.Second

// Version returns the version of the ledger's state, which all nodes support.
func (p *Peers) Version() uint32 { return p.cfg.Ledger.Version() }

// AwaitVersion waits until the ledger has reached the version, or returns the reason why it
// cannot. what names the operation that needs the version. It is for versions above [ledger.MinVersion].
func (p *Peers) AwaitVersion(ctx context.Context, version uint32, what string) error {
	if err := p.awaitSupport(ctx, version, what); err != nil || p.Version() >= version {
		return err
	}
	return api.Conflict("%s needs the upgrade to be finished: run `fairlead upgrade finish`, after which you cannot return to the previous release", what)
}

// FinishUpgrade raises the ledger to this program's version, and reports whether it was lower.
func (p *Peers) FinishUpgrade(ctx context.Context) (raised bool, err error) {
	if err := p.awaitSupport(ctx, ledger.MachineVersion, "finishing the upgrade"); err != nil || p.Version() >= ledger.MachineVersion {
		return false, err
	}
	command, err := p.cfg.Ledger.UpgradeCommand(ledger.MachineVersion)
	if err == nil {
		err = p.ProposeAndApply(ctx, command)
	}
	if err == nil {
		return true, nil
	}
	// Another node may have finished the upgrade first.
	ctx, cancel := context.WithTimeout(ctx, upgradeWithin)
	defer cancel()
	if p.Await(ctx, func() bool { return p.Version() >= ledger.MachineVersion }) != nil {
		return false, api.Unavailable("cannot finish the upgrade: %v; check `fairlead status`, then try again", err)
	}
	return false, nil
}

// awaitSupport waits until the ledger has reached the version, or only an operator's decision is missing.
func (p *Peers) awaitSupport(ctx context.Context, version uint32, what string) error {
	ctx, cancel := context.WithTimeout(ctx, upgradeWithin)
	defer cancel()
	var older, away []string
	var err error
	late := p.Await(ctx, func() bool {
		if p.Version() >= version {
			return true
		}
		if pending, due := p.cfg.Ledger.PendingUpgrade(); pending >= version && !due.IsZero() {
			return true
		}
		older, away, err = p.behind(version)
		return err != nil || len(older) > 0
	})
	switch {
	case err != nil:
		return err
	case len(older) > 0:
		return api.Conflict("%s needs a newer version of Fairlead on %s: upgrade every node first (see `fairlead node list`)", what, strings.Join(older, ", "))
	case late != nil && len(away) > 0:
		return api.Conflict("%s needs a newer version of Fairlead on every node, and the version of %s is unknown: start that node, or remove it with `fairlead node remove`", what, strings.Join(away, ", "))
	case late != nil:
		return api.Unavailable("%s needs ledger version %d, which is not active yet: try again in a moment", what, version)
	}
	return nil
}

// behind returns the nodes that block a ledger upgrade: outdated nodes, and offline nodes whose
// version is unknown.
func (p *Peers) behind(version uint32) (older, away []string, err error) {
	servers, err := p.cfg.Ledger.Servers()
	if err != nil {
		return nil, nil, err
	}
	machines := map[string]uint32{}
	p.cfg.Ledger.View(func(s *pb.State) {
		for _, session := range s.GetSessions() {
			if !session.GetExpired() {
				machines[session.GetNode()] = session.GetMachine()
			}
		}
	})
	for _, name := range slices.Sorted(maps.Keys(machines)) {
		if machines[name] < version {
			older = append(older, name)
		}
	}
	for _, server := range servers {
		if _, ok := machines[server.Node]; !ok {
			away = append(away, server.Node)
		}
	}
	return older, away, nil
}
