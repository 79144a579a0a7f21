package groups

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/succession"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

const (
	// overloadedAfter is how long a process may wait to start before the node counts as overloaded.
	overloadedAfter = 15 * time.Second
	// overloadEvery is how often the node checks for overload and sheds waiting groups.
	overloadEvery = time.Second
)

// OverloadReason explains why this node is overloaded, or returns "" if it is not.
func (gs *Groups) OverloadReason() string {
	count, since := gs.cfg.Gate.Waiting()
	if count == 0 || time.Since(since) < overloadedAfter {
		return ""
	}
	return fmt.Sprintf("%s: %d adapter processes are waiting to start, the oldest since %s; add CPUs to the node or nodes to the cluster",
		succession.Overloaded, count, since.UTC().Format(time.RFC3339))
}

// watchOverload announces when this node is overloaded, so that it is assigned no more groups,
// and hands over waiting groups, until ctx is done.
func (gs *Groups) watchOverload(ctx context.Context) {
	announced := false
	pause.Every(ctx, overloadEvery, func() {
		why := gs.OverloadReason()
		if is := why != ""; is != announced {
			announced = is
			if is {
				gs.cfg.Log.Warn("node is overloaded", "reason", why)
			} else {
				gs.cfg.Log.Info("node is no longer overloaded")
			}
			if err := gs.cfg.TellBurdened(is); err != nil {
				gs.cfg.Log.Debug("cannot gossip the overload state yet", "error", err)
			}
		}
		if announced {
			gs.shedGroups(ctx)
		}
	})
}

// shedGroups hands over a quarter of the waiting groups, if other nodes can take them. It does
// not hand over all of them, because a node's capacity becomes apparent only once it runs the
// groups.
func (gs *Groups) shedGroups(ctx context.Context) {
	var waiting []*group
	for _, g := range gs.list() {
		if g.tenure.Group != ownership.Local && g.waits() {
			waiting = append(waiting, g)
		}
	}
	slices.SortFunc(waiting, func(a, b *group) int { return strings.Compare(a.tenure.Group, b.tenure.Group) })
	for g, to := range groupsToShed(waiting, gs.cfg.Succession.Relief) {
		within, cancel := context.WithTimeout(ctx, gs.cfg.Lease())
		err := gs.cfg.Peers.Propose(within, &pb.Command{Kind: &pb.Command_Move{Move: &pb.Move{
			Group: g.tenure.Group, To: to, Epoch: g.tenure.Epoch, Cause: placement.CauseBalance,
			Reason: gs.cfg.Node + " is overloaded: " + succession.Overloaded,
		}}})
		cancel()
		if err != nil {
			g.log.Debug("cannot hand over the group yet", "error", err)
			return
		}
	}
}

// groupsToShed yields up to a quarter of the waiting groups, each with its next node. It skips groups
// that cannot move, such as pinned ones. It is lazy, because each move affects the next choice of node.
func groupsToShed(waiting []*group, relief func(group string) string) iter.Seq2[*group, string] {
	return func(yield func(*group, string) bool) {
		quota := (len(waiting) + 3) / 4
		for _, g := range waiting {
			if g.draining.Load() { // an earlier handover is still in progress
				quota--
			}
		}
		for _, g := range waiting {
			if quota <= 0 {
				return
			}
			to := relief(g.tenure.Group)
			if to == "" {
				continue
			}
			quota--
			if !yield(g, to) {
				return
			}
		}
	}
}

// waits reports whether nothing of the group has started yet.
func (g *group) waits() bool {
	handlers := g.runningHandlers()
	return len(handlers) > 0 && !slices.ContainsFunc(handlers, func(h *runningHandler) bool { return !h.state().Waiting })
}
