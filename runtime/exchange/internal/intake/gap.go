package intake

import (
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A restored ledger lacks what the old cluster delivered after the backup. An item without a fate is
// therefore in doubt if it came back with the backup, or if it may have been at its source when the old
// cluster stopped. An item without a time is in doubt if it is in the backlog that the location finds
// after its release.

const (
	// lateItemWait is how long after a restore an old item may turn up, for example on a share that was
	// not mounted. It is limited, because senders may preserve the modification times of new files.
	lateItemWait = 7 * 24 * time.Hour
	// brokerBacklogWait is how long a broker gets to redeliver the old cluster's messages.
	brokerBacklogWait = 2 * time.Minute
	// goneWait is how long a message that was in flight at the backup may stay in doubt without an offer.
	// It is then suspended, and a later offer resumes it.
	goneWait = 20 * time.Second
)

// gap decides which unknown items are in doubt after a restore.
type gap struct {
	cfg    *Config
	source *sourceState
	status *status
	fates  *fateTable
	holds  *holds

	restored time.Time // zero unless the cluster was restored
	stopped  time.Time // zero unless items at the source are in doubt

	// backlog has the time at which each unknown item was last listed. Once it is complete, it only shrinks.
	backlog  map[string]time.Time
	complete bool
	// dated and undated mean that the source has listed an item with a time, and one without.
	dated, undated bool
	// offered is when a broker last offered a message that is known to be older than stopped.
	offered time.Time
}

// SetStopped sets the time at which the old cluster stopped. The zero time ends the doubt.
func (g *gap) SetStopped(at time.Time) { g.stopped = at }

// Stopped returns the time from SetStopped.
func (g *gap) Stopped() time.Time { return g.stopped }

// Predates reports whether a cluster that stopped at the given time may have picked up an item.
func Predates(item *adapterpb.Item, stopped time.Time) bool {
	if item.GetRestored() {
		return true
	}
	return !stopped.IsZero() && !items.Arrival(item).After(stopped)
}

// covers reports whether the old cluster may have delivered a candidate that has no fate.
func (g *gap) covers(c items.Candidate) bool {
	switch {
	case c.Restored, c.Item.GetRestored():
		return true
	case !Predates(c.Item, g.stopped):
		return false
	case c.Kind == items.Listed:
		_, inBacklog := g.backlog[c.Key()]
		return inBacklog || !g.complete || !items.Arrival(c.Item).IsZero()
	}
	return c.Kind == items.Pushed && !c.Fresh
}

// predatesRestore reports whether a stored message got its ID from the old cluster.
func (g *gap) predatesRestore(id string) bool {
	return !g.restored.IsZero() && items.IDTime(id).Before(g.restored)
}

// listed adds a chunk of a listing to the backlog. unopened means that the listing has a container whose
// items are not known yet.
func (g *gap) listed(l *adapterpb.Listing, unopened bool) {
	held := g.holds.IsRestored() && !g.restored.IsZero()
	if !held && g.stopped.IsZero() {
		g.backlog = nil
		return
	}
	if g.backlog == nil {
		g.backlog = map[string]time.Time{}
	}
	keys := slices.Clone(l.GetUnstableKeys())
	for _, item := range slices.Concat(l.GetItems(), l.GetHeldBack()) {
		keys = append(keys, item.GetKey())
		if items.Arrival(item).IsZero() {
			g.undated = true
		} else {
			g.dated = true
		}
	}
	now := g.cfg.Now()
	for _, key := range keys {
		if _, inBacklog := g.backlog[key]; inBacklog || !g.complete {
			g.backlog[key] = now
		}
	}
	partial := l.GetTruncated() || l.GetMore() || unopened
	if !l.GetFinal() || partial {
		return
	}
	// During the hold, the source may not be mounted yet.
	g.complete = g.complete || !held
	maps.DeleteFunc(g.backlog, func(_ string, seen time.Time) bool { return now.Sub(seen) >= AbsentGrace })
}

func (g *gap) noteOffer(item *adapterpb.Item) {
	if Predates(item, g.stopped) && !items.Arrival(item).IsZero() {
		g.offered = g.cfg.Now()
	}
}

// CaughtUp reports whether the doubt can end, because the items that it covers all have fates.
func (g *gap) CaughtUp() bool {
	maps.DeleteFunc(g.backlog, func(key string, _ time.Time) bool { return g.fates.ofAnyNode(key) != nil })
	if g.stopped.IsZero() || g.holds.IsRestored() {
		return false
	}
	if g.complete {
		lacksTimes := g.undated && !g.dated
		return len(g.backlog) == 0 && (lacksTimes || g.cfg.Now().Sub(g.restored) >= lateItemWait)
	}
	return g.brokerHad(brokerBacklogWait) && g.cfg.Now().Sub(g.offered) >= brokerBacklogWait
}

// brokerHad reports whether the source is not polled, and has been free to offer messages for some time.
func (g *gap) brokerHad(wait time.Duration) bool {
	return !g.status.HasPolled() && g.cfg.Now().Sub(g.source.stalled) >= wait
}

// isGone reports whether a broker no longer offers a message that was unfinished at the backup. The old
// cluster has probably delivered it, but only an operator can confirm that.
func (g *gap) isGone(key string, k *knownItem) bool {
	if k.fate.GetState() != pb.Fate_INTENDED || k.fate.GetGap() == pb.FateDetails_NONE {
		return false
	}
	if k.fate.GetRecall() || g.cfg.Store.Has(key) {
		return false
	}
	return g.brokerHad(goneWait) && g.cfg.Now().Sub(k.since) >= goneWait
}
