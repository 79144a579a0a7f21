package groups

import (
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

// StopSharing drains this node's part of the shared locations before it shuts down, so that it leaves
// no message in doubt. It waits for at most their drain timeout, or until ctx is done.
func (gs *Groups) StopSharing(ctx context.Context) {
	gs.leavingOnce.Do(func() { close(gs.leaving) })
	shares := func(g *group) bool { return g.tenure.Group == ownership.Local && len(g.runningLocations()) > 0 }
	if !slices.ContainsFunc(gs.list(), shares) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, gs.DrainTimeout(ownership.Local))
	defer cancel()
	for polls := 0; slices.ContainsFunc(gs.list(), shares) && pause.For(ctx, pause.Doubling(minPoll, maxPoll, polls)); {
		polls++
	}
}

func (gs *Groups) isLeaving() bool {
	select {
	case <-gs.leaving:
		return true
	default:
		return false
	}
}
