package content

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/view"
)

const (
	// reportsFresh keeps the preview of a bulk resend from asking every node about every message.
	reportsFresh = 5 * time.Second

	copiesLimit  = "copies use at most half of history.max_bytes"
	reasonErased = "it was erased by an operator"
)

// reportCache has the nodes' recent reports.
type reportCache struct {
	mu      sync.Mutex
	byNode  map[string]view.Report
	fetched time.Time
}

// reportFor returns the node that last received a message, and its report. That is empty if the node is down.
func (f *Finder) reportFor(ctx context.Context, m *api.Message) (node string, r view.Report) {
	node = m.Node
	for _, step := range m.History {
		if step.Kind == tracking.Received {
			node = step.Node
		}
	}
	c := &f.reports
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.fetched) > reportsFresh {
		c.byNode = f.cfg.View.Reports(ctx)
		c.fetched = time.Now()
	}
	return node, c.byNode[node]
}

// location returns a deployed location, or the zero value.
func (f *Finder) location(name string) (l config.ReceiveLocation) {
	f.cfg.Deployed.View(func(s *pb.State) {
		if d := f.cfg.Deployed.Of(s); d != nil {
			l = d.ReceiveLocations[name]
		}
	})
	return l
}

// copiesSuspended reports whether a location is set to store a copy of each suspended message.
func copiesSuspended(l config.ReceiveLocation) bool {
	return l.Track == config.TrackContent || l.Keep == config.KeepSuspended
}

func isErased(m *api.Message) bool { return m.Context[apitypes.ErasedProperty] != "" }

// explainMissing says why a message has no stored original. It advises only a setting that would help.
func (f *Finder) explainMissing(ctx context.Context, m *api.Message) string {
	l := f.location(m.Location)
	suspended := m.State == api.MessageSuspended
	switch {
	case isErased(m):
		return reasonErased
	case suspended && l.Keep != config.KeepCluster && !copiesSuspended(l):
		return "its content was not kept; to keep copies, set track: content or keep: suspended on location " + m.Location
	case l.Track != config.TrackContent && !(suspended && copiesSuspended(l)):
		return "its content was not kept; to keep copies, set track: content on location " + m.Location
	case f.cfg.Copies.CheckFit(m.Size) != nil:
		return "its content is too large to keep; " + copiesLimit
	}
	node, report := f.reportFor(ctx, m)
	if hasExpired(m.Received, report.Originals) {
		return explainExpired(node, report.Originals)
	}
	return "its content was not kept at the time, was deleted to make room, or was lost with a node's disk; " + describeReach("originals", node, report.Originals.Oldest)
}

// hasExpired reports whether a copy from the given time, which may be nil, is past its retention period.
func hasExpired(stored *time.Time, copies alerts.StoredCopies) bool {
	return stored != nil && copies.MaxAge > 0 && time.Since(*stored) > copies.MaxAge
}

func explainExpired(node string, copies alerts.StoredCopies) string {
	since := time.Now().Add(-copies.MaxAge).UTC().Format(time.DateTime)
	return fmt.Sprintf("it has expired; node %s keeps no content from before %s UTC; to keep content longer, raise history.content_max_age", node, since)
}

// describeReach says how far back a node's copies reach, if that is known, and what limits them.
func describeReach(kind, node string, oldest time.Time) string {
	if oldest.IsZero() {
		return copiesLimit
	}
	return fmt.Sprintf("the stored %s on node %s reach back to %s UTC; %s", kind, node, oldest.UTC().Format(time.DateTime), copiesLimit)
}
