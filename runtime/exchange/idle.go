package exchange

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// reasonRepeated explains why a suspended request or broker message was resumed.
const reasonRepeated = "resumed automatically: the sender has repeated the message"

// idleItems changes the fates of items that no delivery is working on.
type idleItems struct {
	location, record string
	shared           bool
	intake           *guardedIntake
	committer        *commit.Committer
	propose          ProposeFunc
	addHistory       func(Event) // nil without a history
	removeOrphans    func(key string, was *pb.Fate)
	traffic          TrafficRecorder
	log              *slog.Logger
}

// commit commits changes in one ledger entry if it can, and applies them.
func (t *idleItems) commit(ctx context.Context, changes []*pb.FateChange) {
	first := changes[0].GetKey()
	// At a shared location, another node could act between two changes to one item.
	together := t.shared && first == changes[len(changes)-1].GetKey()
	switch err := t.committer.CommitWith(ctx, t.rowsOf(changes), changes...); {
	case err == nil:
		for _, change := range changes {
			t.apply(change)
		}
	case ctx.Err() != nil:
	case len(changes) > 1 && !together: // retry one by one to isolate the rejected change
		for one := range slices.Chunk(changes, 1) {
			t.commit(ctx, one)
		}
	case t.shared:
		t.intake.do(func(m *intake.Machine) { m.Refused(first) })
	default:
		t.log.Warn("cannot commit delivery state", "item", first, "error", err)
	}
}

// rowsOf returns the journal's rows for the unfinished messages that the changes forget.
func (t *idleItems) rowsOf(changes []*pb.FateChange) [][]byte {
	if t.addHistory == nil {
		return nil
	}
	var rows []*journalpb.Record
	m := t.intake.lock()
	for _, change := range changes {
		if change.GetForget() == nil {
			continue
		}
		if was := m.Fates.Of(change.GetKey()); items.IsEarly(was) || items.IsOrphan(change.GetKey(), was) {
			rows = append(rows, outcome.EndRows(outcome.About(t.location, change.GetKey(), was), was, outcome.Ending(was, apitypes.OutcomeReplaced), time.Now())...)
		}
	}
	t.intake.unlock()
	return journal.Encode(rows...)
}

func (t *idleItems) apply(change *pb.FateChange) {
	key := change.GetKey()
	m := t.intake.lock()
	was := m.Fates.Of(key)
	m.ApplyCommitted(change)
	t.intake.unlock()
	ended := change.GetSettled() != nil || change.GetForget() != nil
	abandoned := items.IsEarly(was) || items.IsOrphan(key, was)
	finished := was.GetState() == pb.Fate_DISCARDED || was.GetState() == pb.Fate_DELIVERED
	leavesFiles := finished && items.HasReceipts(was) || abandoned
	if ended && leavesFiles {
		t.removeOrphans(key, was)
	}
	// A change to an existing suspension is not another failure.
	if change.GetSuspend() != nil && was.GetState() != pb.Fate_SUSPENDED {
		t.traffic.MessageFailed(t.record)
	}
	switch {
	case change.GetSuspend().GetContext()[itemcontext.Overtaken] != "":
		t.addEvent(key, was, "suspended", change.GetSuspend().GetReason()+"; a later message has overtaken it")
	case change.GetSuspend() != nil:
		t.addEvent(key, was, "suspended", change.GetSuspend().GetReason())
	case change.GetSettled() != nil:
		t.recordEnd(key, was, "no longer at the source", outcome.OfFate(was))
	case change.GetForget() != nil && items.IsEarly(was):
		t.recordEnd(key, was, "not sent: the item was changed or removed at the source before its turn", outcome.Ending(was, apitypes.OutcomeReplaced))
	case change.GetForget() != nil && items.IsOrphan(key, was):
		t.recordEnd(key, was, "returned to the broker; it has no message ID, so its redelivery is a new message", outcome.Ending(was, apitypes.OutcomeReplaced))
	}
}

// markOvertaken commits the mark of a version that a newer one has passed.
func (t *idleItems) markOvertaken(ctx context.Context, change *pb.FateChange) {
	t.commit(ctx, []*pb.FateChange{change})
	t.intake.do(func(m *intake.Machine) { m.Marked(change.GetKey()) })
}

// resume resumes a suspended item whose content has arrived again.
func (t *idleItems) resume(ctx context.Context, key string, f *pb.Fate, reason string) {
	order := &pb.OrderItems{Order: pb.OrderItems_RESUME, Reason: reason, Items: []*pb.ItemRef{{Location: t.record, Key: key, MessageId: f.GetMessageId()}}}
	ctx, cancel := context.WithTimeout(ctx, commit.ProposeTimeout)
	defer cancel()
	if err := t.propose(ctx, &pb.Command{Kind: &pb.Command_OrderItems{OrderItems: order}, AtMs: time.Now().UnixMilli()}); err != nil {
		t.log.Warn("cannot resume item whose content is available again; will retry", "item", key, "error", err)
		return
	}
	t.addEvent(key, f, "resumed", reason)
	t.intake.ApplyCommand(key)
}

func (t *idleItems) addEvent(key string, f *pb.Fate, kind, text string) {
	if t.addHistory != nil && f.GetMessageId() != "" {
		t.addHistory(t.event(key, f, kind, text))
	}
}

// recordEnd records that a message has left its source, and how it has ended.
func (t *idleItems) recordEnd(key string, f *pb.Fate, text string, end *tracking.Decision) {
	if t.addHistory == nil || f.GetMessageId() == "" {
		return
	}
	for _, e := range delivery.EndEvents(t.event(key, f, "settled", text), f, end) {
		t.addHistory(e)
	}
}

func (t *idleItems) event(key string, f *pb.Fate, kind, text string) Event {
	return Event{At: time.Now(), Message: f.GetMessageId(), Location: t.location, Key: key, Name: f.GetName(), Kind: kind, Text: text}
}
