package intake

import (
	"cmp"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// enqueuer assigns candidates to their lanes, and shows in the status what holds them back.
type enqueuer struct {
	cfg     *Config
	status  *status
	backlog *backlog
	lanes   *lanes
	fates   *fateTable
	parking *parking
	records *records
}

// Enqueue queues a candidate in its lane.
func (q *enqueuer) Enqueue(c items.Candidate) {
	storedRequest := q.cfg.StoresFirst && c.Kind == items.Accepted
	oneLane := q.cfg.Ordered && q.cfg.Lane == nil // order_by may have been removed since the call
	lane, inherited := c.Item.GetContext()[items.LaneProperty]
	switch {
	case oneLane:
	case items.IsCorrection(c.Item):
		c.Lane, _ = items.OrderOf(q.fates.ofAnyNode(c.Key()))
	case inherited && c.IsResponse():
		c.Lane = lane
	case q.cfg.Ordered:
		lane, err := q.cfg.Lane(items.Properties(q.cfg.Name, c.Item))
		if err != nil {
			// Items whose lane is unknown share one lane, so that they keep their order.
			q.status.lastError = "order_by: " + err.Error()
		}
		c.Lane = lane
	case storedRequest:
		c.Lane = c.Item.GetRequest().GetFeed() // a sender that waits for the ports keeps its own order
	}
	c.Record = q.records.recordOf(c)
	if c.Record != 0 {
		// The fate may be another node's, or from a release that stored no record.
		if f := q.fates.ofAnyNode(c.Key()); f.GetState() == pb.Fate_INTENDED {
			q.records.rejoin(c.Key(), c.Record, f.GetMessageId())
		}
	}
	if q.cfg.isShared() && c.Seen.IsZero() {
		c.Seen = q.cfg.Now()
	}
	if i := q.backlog.items[c.Key()]; i != nil {
		q.explainHold(i, q.lanes.holderOf(c.Lane, c.Key()))
	}
	q.lanes.add(c)
}

// explainHold shows in the status which item holds back another. holder is empty if none does.
func (q *enqueuer) explainHold(i *backlogItem, holder string) {
	const prefix = "held behind "
	if holder == "" {
		q.backlog.clearReason(i.key, reasons.BehindPort, reasons.BehindSuspended, reasons.BehindResumed, reasons.BehindUnready, reasons.BehindStray)
		return
	}
	name := cmp.Or(q.fates.Of(holder).GetName(), holder)
	switch p := q.parking.parked[holder]; {
	case p != nil && p.entries == nil:
		q.backlog.setReason(i, reasons.Reason{}) // the holder is about to start
	case p != nil:
		port := p.entries[0].Port
		q.backlog.setReason(i, reasons.Reason{Code: reasons.BehindPort, Subject: port, Text: prefix + "a message that is waiting for send port " + port})
	case q.fates.isSuspended(holder):
		q.backlog.setReason(i, reasons.Reason{Code: reasons.BehindSuspended, Text: prefix + name + ", which is suspended"})
	default:
		q.backlog.setReason(i, reasons.Reason{Code: reasons.BehindResumed, Text: prefix + name + ", which was resumed and is not delivered yet"})
	}
}
