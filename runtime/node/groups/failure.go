package groups

import (
	"context"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// stallEvery is how often a group's locations are looked at for one that makes no
	// progress.
	stallEvery = 5 * time.Second
	// reachWithin bounds the question whether another node reaches a source.
	reachWithin = 10 * time.Second
)

// watchStalls gives the group to another node when a location's source can be
// reached from there and not from here. A source that nobody reaches is waited for:
// moving would not help. It ends with ctx.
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
			if why := g.betterOff(ctx, g.tenure.Group, s); why != "" {
				g.fail(ctx, "host "+h.id.host+": "+why, func() bool { return len(h.Stalled(time.Now())) > 0 })
				return
			}
		}
	}
}

// betterOff says why the stalled location would do better on another node, and
// nothing if it would not.
func (gs *Groups) betterOff(ctx context.Context, group string, s host.Stall) string {
	next := gs.cfg.Succession.Elsewhere(group)
	if next == "" {
		return ""
	}
	if s.Polling {
		return fmt.Sprintf("location %s has been in a listing since %s", s.Location, s.Since.UTC().Format(time.RFC3339))
	}
	if ok, _ := gs.cfg.Launcher.Reach(ctx, s.Location); ok {
		return "" // the way is free: it is the source that refuses, and would elsewhere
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
	return fmt.Sprintf("the source of location %s is out of reach from %s (%s) and can be reached from %s", s.Location, gs.cfg.Node, s.Error, next)
}

// failEvery is how often a group that has failed here and has nowhere to go looks
// for another node.
const failEvery = 2 * time.Second

// fail releases the group as soon as another node can take it, unless the failure has ended
// by then. ctx is the handler's.
func (g *group) fail(ctx context.Context, reason string, lasts func() bool) {
	g.log.Error("the group has failed on this node", "reason", reason)
	tick := time.NewTicker(failEvery)
	defer tick.Stop()
	for told := false; g.cfg.Succession.Elsewhere(g.tenure.Group) == "" || told && !lasts(); told = true {
		if !told {
			g.log.Warn("no other node can take the group: it is tried again here")
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
	select {
	case g.failed <- reason:
	default: // it has failed before
	}
}
