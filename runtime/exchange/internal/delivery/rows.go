package delivery

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// A row is a receipt or an outcome for the cluster's journal. It is queued before the change that makes
// it true, and travels in that change's ledger entry.

// row is a record that waits for a commit.
type row struct {
	*journalpb.Record
	// port is the port whose next change takes the row. Any change takes a row without one. The changes of
	// two ports can be committed in either order, so one must not take the other's row.
	port string
}

// isReceipt reports whether the row is true even if its change is never committed.
func (r row) isReceipt() bool { return r.GetDelivery().GetReceipt() != nil }

// rowQueue has the rows of one message, and of its parts and results. Safe for concurrent use.
type rowQueue struct {
	mu   sync.Mutex
	rows []row
	// source has the fields that depend on what was read.
	source rowSource
}

type rowSource struct {
	receivedMs         int64
	received           *journalpb.Checksum
	resendOf, replaces string
	hasSender          bool
	parts              int
}

// add queues rows. A port's new row replaces a decision of an earlier attempt that was not committed.
func (q *rowQueue) add(rows ...row) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, r := range rows {
		if r.port != "" {
			q.rows = slices.DeleteFunc(q.rows, func(old row) bool { return !old.isReceipt() && old.port == r.port && sameSubject(old, r) })
		}
		q.rows = append(q.rows, r)
	}
}

func sameSubject(a, b row) bool {
	x, y := a.GetDelivery(), b.GetDelivery()
	return x.GetMessage() == y.GetMessage() && x.GetPort() == y.GetPort()
}

// take removes and returns the rows that match.
func (q *rowQueue) take(matches func(row) bool) (taken []row) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.rows = slices.DeleteFunc(q.rows, func(r row) bool {
		if matches(r) {
			taken = append(taken, r)
		}
		return matches(r)
	})
	return taken
}

// takeFor returns the rows that belong in the entry with the changes to a fate.
func (q *rowQueue) takeFor(fate *pb.Fate, changes []*pb.FateChange) []row {
	ends := slices.ContainsFunc(changes, func(c *pb.FateChange) bool { return c.GetSuspend() != nil || c.GetForget() != nil })
	return q.take(func(r row) bool {
		hasNoChange := ends || !slices.Contains(fate.GetPending(), r.port) // as at a port for claim content
		return r.port == "" || r.isReceipt() && hasNoChange || slices.ContainsFunc(changes, func(c *pb.FateChange) bool { return concerns(c, r) })
	})
}

func concerns(c *pb.FateChange, r row) bool {
	return slices.Contains(c.GetDelivered().GetPorts(), r.port) || c.GetRedirect().GetFrom() == r.port || c.GetProgress().GetPort() == r.port
}

// takeRest returns the rows that need no further change.
func (q *rowQueue) takeRest() []row {
	return q.take(func(r row) bool { return r.port == "" || r.isReceipt() })
}

// restore queues the receipts of a failed commit again.
func (q *rowQueue) restore(rows []row) {
	q.add(slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return !r.isReceipt() })...)
}

// noteResult adds the message that a response has become to the receipt of its call.
func (q *rowQueue) noteResult(port, id string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, r := range q.rows {
		if d := r.GetDelivery(); r.port == port && d.GetPort() == port && r.isReceipt() {
			d.Result = id
		}
	}
}

// forPort returns the rows, to be taken by a change of another port.
func forPort(port string, rows []row) []row {
	rows = slices.Clone(rows)
	for i := range rows {
		rows[i].port = port
	}
	return rows
}

func encodeRows(rows []row) (records [][]byte) {
	for _, r := range rows {
		records = append(records, journal.Encode(r.Record)...)
	}
	return records
}

// describeRows notes what the message's rows say about its content. fate is nil for a new message.
func (rec *recorder) describeRows(m *Message, fate *pb.Fate) {
	properties := m.GetContext()
	_, hasFrom := itemcontext.Find(properties, "from")
	rec.rows.mu.Lock()
	defer rec.rows.mu.Unlock()
	source := &rec.rows.source
	source.receivedMs = pickupTime(fate).UnixMilli()
	source.hasSender = hasFrom || rec.sourceItem.GetRequest() != nil
	if parts := m.GetParts(); len(parts) > 0 {
		source.received = &journalpb.Checksum{Size: parts[0].GetSize(), Sha256: parts[0].GetSha256()}
	}
	if items.IsResend(rec.key(), rec.id) {
		source.resendOf = properties[items.ResendOfProperty]
		source.replaces = properties[apitypes.ReplacesProperty]
	}
}

// about returns the fields that all of the message's rows have.
func (rec *recorder) about() *journalpb.Delivery {
	rec.rows.mu.Lock()
	source := rec.rows.source
	rec.rows.mu.Unlock()
	d := &journalpb.Delivery{
		Message: rec.id, Location: rec.to.Location, Name: rec.name(), Node: rec.to.Node, PartOf: rec.partOf, Parts: int64(source.parts),
		ReceivedMs: source.receivedMs, Received: source.received, ResendOf: source.resendOf, Replaces: source.replaces, HasSender: source.hasSender,
	}
	if d.ReceivedMs == 0 {
		d.ReceivedMs = rec.pickedUp.UnixMilli()
	}
	d.CarriedBatch = batchconfig.Carried(d.Location, rec.key())
	return d
}

// aboutPort returns the fields of a row for one of the message's ports.
func (f *itemFate) aboutPort(port string) *journalpb.Delivery {
	d := f.recorder.about()
	fate := f.current()
	d.OtherPorts = slices.DeleteFunc(slices.Concat(fate.GetPending(), fate.GetDelivered()), func(other string) bool { return other == port })
	return d
}

// recordSent adds a sent event to the history, and queues its receipt.
func (s *portSend) recordSent(e Event) {
	rec := s.recorder
	if !rec.hasHistory() {
		return
	}
	e = rec.event(e)
	rec.emit(e)
	receipt := *e.Receipt
	receipt.At = e.At
	receipt.Name = e.Written
	about := s.fate.aboutPort(s.port)
	about.AsFailed = s.fate.current().FailureAt(s.port) != nil
	rec.rows.add(row{outcome.ReceiptRow(about, s.port, &receipt, e.Confirms), s.port})
}

// queueOutcome queues that a port will not get the message. redirectedTo may be "".
func (f *itemFate) queueOutcome(port, result, redirectedTo string) {
	rec := f.recorder
	if !rec.hasHistory() {
		return
	}
	about := f.aboutPort(port)
	about.RedirectedTo = redirectedTo
	for _, r := range outcome.DecisionRows(about, &tracking.Decision{Ports: map[string]string{port: result}}, time.Now()) {
		rec.rows.add(row{r, port})
	}
}

// queueDecision queues a decision for the message's next change. fate may be nil.
func (rec *recorder) queueDecision(fate *pb.Fate, d *tracking.Decision) {
	if !rec.hasHistory() {
		return
	}
	for _, r := range outcome.EndRows(rec.about(), fate, d, time.Now()) {
		rec.rows.add(row{Record: r})
	}
}

// queueDescription is for a suspension. The ledger writes the rows of an operator's decision, and does not
// know the content.
func (rec *recorder) queueDescription() {
	if about := rec.about(); rec.hasHistory() && about.Received != nil {
		rec.rows.add(row{Record: &journalpb.Record{AtNs: time.Now().UnixNano(), Kind: &journalpb.Record_Suspended{Suspended: about}}})
	}
}

// queueRemoved queues the result of outcome.Removed for the suspension that adds the current ports.
func (rec *recorder) queueRemoved(removed *tracking.Decision, current []string) {
	if !rec.hasHistory() {
		return
	}
	about := rec.about()
	about.OtherPorts = current
	for _, r := range outcome.DecisionRows(about, removed, time.Now()) {
		rec.rows.add(row{Record: r})
	}
}

// queueIfPortless queues the end of a response that only goes to the sender of a request.
func (f *itemFate) queueIfPortless(end string) {
	fate := f.current()
	hasPorts := len(fate.GetPending())+len(fate.GetDelivered()) > 0 || fate.GetParts().GetSerial() > 0
	if !hasPorts && fate.GetState() != pb.Fate_SUSPENDED && fate.GetState() != pb.Fate_DISCARDED {
		f.recorder.queueDecision(nil, &tracking.Decision{End: end})
	}
}

// commitAbandoned forgets an unfinished message, and journals how it has ended.
func (f *itemFate) commitAbandoned(ctx context.Context, end string) error {
	was := f.current()
	f.recorder.queueDecision(was, outcome.Ending(was, end))
	if was == nil {
		f.flushRows(ctx)
		return nil
	}
	return f.commit(ctx, forgetChange())
}

// flushRows commits the rows that no change has taken, without waiting. Only a crash loses them.
func (f *itemFate) flushRows(ctx context.Context) {
	switch rows := f.recorder.rows.takeRest(); {
	case len(rows) == 0:
	case f.parent != nil:
		f.item().recorder.rows.add(forPort("", rows)...)
	case f.skipsLedger():
		f.store.Exemption.cover(ctx)
	default:
		f.store.Committer.Append(ctx, encodeRows(rows), func(error) {})
	}
}
