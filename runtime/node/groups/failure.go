package groups

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// stallEvery is how often a group's locations are checked for stalls.
	stallEvery = 5 * time.Second
	// reachWithin is the timeout for asking another node whether it can reach a source.
	reachWithin = 10 * time.Second
)

// watchStalls fails the group over if another node can reach a location's source and this node
// cannot. If no node can reach the source, the group stays, because moving would not help. It
// runs until ctx is done.
func (g *group) watchStalls(ctx context.Context, h *runningHandler) {
	tick := time.NewTicker(stallEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		for _, s := range h.Stalled(time.Now()) {
			why := g.failoverReason(ctx, g.tenure.Group, s)
			if why != "" && g.failOver("host "+h.id.host+": "+why) {
				return
			}
		}
	}
}

// failoverReason explains why a stalled location would work better on another node, or returns
// "" if it would not.
func (gs *Groups) failoverReason(ctx context.Context, group string, s host.Stall) string {
	next := gs.cfg.Succession.AfterFailure(group)
	if next == "" {
		return ""
	}
	if s.Polling {
		return fmt.Sprintf("location %s has been stuck in a listing since %s", s.Location, s.Since.UTC().Format(time.RFC3339))
	}
	if ok, _ := gs.cfg.Launcher.Reach(ctx, s.Location); ok {
		return "" // the network is fine, so the source would reject other nodes too
	}
	client, err := gs.cfg.Peers.Client(next)
	if err != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, reachWithin)
	defer cancel()
	reply, err := client.Reach(ctx, &peerpb.ReachRequest{Endpoint: s.Location})
	if err != nil || !reply.GetReachable() {
		return ""
	}
	return fmt.Sprintf("the source of location %s is unreachable from %s (%s) but reachable from %s", s.Location, gs.cfg.Node, s.Error, next)
}

// failEvery is how often a failed group that cannot move checks again.
const failEvery = 2 * time.Second

// failLater keeps the group running here, and moves it once that is possible and current returns a failure.
func (g *group) failLater(ctx context.Context, reason string, current func() string) {
	g.log.Warn("the group is not failing over now; retrying on this node", "reason", reason)
	for pause.For(ctx, failEvery) {
		if reason := current(); reason != "" && g.failOver(reason) {
			return
		}
	}
}

// failOver releases the group if another node may take it, and reports whether it did.
func (g *group) failOver(reason string) bool {
	if g.cfg.Succession.AfterFailure(g.tenure.Group) == "" {
		return false
	}
	g.log.Error("group failed on this node", "reason", reason)
	select {
	case g.failed <- reason:
	default: // a failure is already reported
	}
	return true
}

// failsAtLimit reports whether a handler or an address fails, and only the failover limit keeps the group here.
func (g *group) failsAtLimit() bool {
	isFailing := func(h *runningHandler) bool { return h.failure() != "" || h.state().CrashLoop }
	failing := slices.ContainsFunc(g.runningHandlers(), isFailing) || g.addresses.Failure(addressGrace) != ""
	name := g.tenure.Group
	if !failing || name == ownership.Local {
		return false
	}
	return g.cfg.Succession.Elsewhere(name) != "" && g.cfg.Succession.AfterFailure(name) == ""
}

// fenced releases a group whose exchange has stopped because the ledger rejected a commit. Usually
// the group has another owner by then. If it does not, it would otherwise stay here and deliver
// nothing. It need not wait for a successor, because a new tenure on this node works too.
func (g *group) fenced(err error) {
	select {
	case g.failed <- "the ledger rejected a commit: " + err.Error():
	default: // a failure is already reported
	}
}
