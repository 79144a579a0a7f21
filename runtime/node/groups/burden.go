package groups

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/succession"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

const (
	// burdenedAfter is how long a process may wait for its start before the node counts as
	// overloaded.
	burdenedAfter = 15 * time.Second
	// burdenEvery is how often the node looks, and gives away a part of what waits.
	burdenEvery = time.Second
)

// Burden says why this node is overloaded; empty if it is not.
func (gs *Groups) Burden() string {
	count, since := gs.cfg.Gate.Waiting()
	if count == 0 || time.Since(since) < burdenedAfter {
		return ""
	}
	return fmt.Sprintf("%s: %d adapter processes wait, the first since %s; give it more processors, or the cluster more nodes",
		succession.Burdened, count, since.UTC().Format(time.RFC3339))
}

// followBurden tells the cluster when this node is overloaded, so that it gets no more groups,
// and hands over groups that wait here, until ctx ends.
func (gs *Groups) followBurden(ctx context.Context) {
	told := false
	pause.Every(ctx, burdenEvery, func() {
		why := gs.Burden()
		if is := why != ""; is != told {
			told = is
			if is {
				gs.cfg.Log.Warn("this node cannot bear what it owns", "reason", why)
			} else {
				gs.cfg.Log.Info("this node has started what it owns")
			}
			if err := gs.cfg.TellBurdened(is); err != nil {
				gs.cfg.Log.Debug("burden not spread yet", "error", err)
			}
		}
		if told {
			gs.giveBack(ctx)
		}
	})
}

// giveBack hands over a part of the waiting groups, as far as other nodes can take them. Only
// a part, because a node's capacity shows when it has the groups.
func (gs *Groups) giveBack(ctx context.Context) {
	var waiting []*group
	for _, g := range gs.list() {
		if g.tenure.Group != ownership.Local && g.waits() {
			waiting = append(waiting, g)
		}
	}
	slices.SortFunc(waiting, func(a, b *group) int { return strings.Compare(a.tenure.Group, b.tenure.Group) })
	for _, g := range waiting[:(len(waiting)+3)/4] {
		to := gs.cfg.Succession.Relief(g.tenure.Group)
		if to == "" {
			continue
		}
		within, cancel := context.WithTimeout(ctx, gs.cfg.Lease())
		err := gs.cfg.Peers.Propose(within, &pb.Command{Kind: &pb.Command_Move{Move: &pb.Move{
			Group: g.tenure.Group, To: to, Epoch: g.tenure.Epoch, Cause: placement.CauseBalance,
			Reason: gs.cfg.Node + " is overburdened: " + succession.Burdened,
		}}})
		cancel()
		if err != nil {
			g.log.Debug("not handed over yet", "error", err)
			return
		}
	}
}

// waits reports whether nothing of the group has started yet.
func (g *group) waits() bool {
	handlers := g.runningHandlers()
	return len(handlers) > 0 && !slices.ContainsFunc(handlers, func(h *runningHandler) bool { return !h.state().Waiting })
}
