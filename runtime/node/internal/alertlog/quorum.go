package alertlog

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/notify"
)

// lostFor is how long the quorum must be lost before a notification is sent.
const lostFor = time.Minute

// quorumState describes a lost quorum, which the ledger cannot record.
type quorumState struct {
	lostAt time.Time // zero while there is a quorum
	// forCluster and forApplications have the alert if this node must send it to them.
	forCluster, forApplications []notify.Line
}

// checkQuorum returns the current state. On each side of a partition, the live node whose name sorts
// first sends the alert.
func (w *Watch) checkQuorum(ctx context.Context, was quorumState) (q quorumState) {
	if w.cfg.Ledger.Leader() != "" {
		return q
	}
	q.lostAt = was.lostAt
	if q.lostAt.IsZero() {
		q.lostAt = time.Now()
	}
	if time.Since(q.lostAt) < lostFor {
		return q
	}
	q.forCluster = w.quorumAlert(ctx, q.lostAt)
	q.forApplications = q.forCluster
	for _, m := range w.cfg.Members() {
		if m.State != membership.Alive || m.Name >= w.cfg.Node {
			continue
		}
		q.forCluster = nil
		if m.Role != "witness" { // a witness does not notify applications
			q.forApplications = nil
		}
	}
	return q
}

// quorumAlert returns the alert for a lost quorum.
func (w *Watch) quorumAlert(ctx context.Context, since time.Time) []notify.Line {
	ctx, cancel := context.WithTimeout(ctx, commitWithin)
	defer cancel()
	s, err := w.cfg.Status(ctx)
	if err != nil {
		s = &api.Status{Cluster: api.ClusterStatus{Name: w.cfg.Cluster}}
	}
	a := alerts.NoQuorum(s)
	title := a.Title + ", as seen by " + w.cfg.Node
	return []notify.Line{{
		Key: a.Key, Kind: a.Kind, Name: a.Name, Type: a.Type, Severity: a.Severity, Since: since.UTC(),
		Title: title, Cause: a.Cause, Action: a.Action, Order: a.Order, Text: title + strings.TrimPrefix(a.Text, a.Title),
	}}
}

// reportQuorum sends the loss of the quorum once a day, and then its return.
func (c *channel) reportQuorum(ctx context.Context, r round) {
	var begun, over []notify.Line
	switch {
	case r.quorum.lostAt.IsZero():
		for _, l := range c.lostQuorum {
			over = append(over, recordedLine(&pb.Concern{
				Key: l.Key, Kind: l.Kind, Name: l.Name, Type: l.Type, Text: l.Text,
				SinceMs: l.Since.UnixMilli(), EndedMs: r.at.UnixMilli(),
			}))
		}
	case c.lostQuorum != nil && r.at.Sub(c.lostQuorumSent) < remindAfter:
	case c.lostQuorum != nil:
		begun = slices.Clone(c.lostQuorum)
		begun[0].Update = true
		begun[0].Reminder++
	case c.to.application == "":
		begun = r.quorum.forCluster
	default:
		begun = r.quorum.forApplications
	}
	if len(begun)+len(over) == 0 || r.at.Before(c.retryAt) {
		return
	}
	if c.send(ctx, begun, over, r) {
		c.lostQuorum = begun
		c.lostQuorumSent = r.at
	}
}
