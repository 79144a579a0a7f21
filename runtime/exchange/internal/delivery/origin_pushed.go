package delivery

import (
	"context"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// pushedItem is a broker's message. Every offer needs a verdict.
type pushedItem struct {
	wholeItem
	job       *items.Job
	scheduler Scheduler
	sends     *fanOut
	noticed   *bool // set by noticeRepeat
	// original means that a verdict reaches the broker's own message, and not a recalled copy.
	original bool
}

func (o *pushedItem) Retains() bool { return true }

func (o *pushedItem) Begin(ctx context.Context, a items.Action) (items.Action, error) {
	switch reused, err := o.reusesKey(ctx, a); {
	case ports.KindOf(err) == adapterpb.Error_PERMANENT, reused && a == items.RefuseItem:
		return items.NoAction, o.setAsideOther(ctx)
	case err != nil && ports.KindOf(err) != adapterpb.Error_GONE:
		return items.NoAction, fmt.Errorf("compare with the earlier message that had this key: %w", err)
	case reused:
		if err := o.forgetFirst(ctx); err != nil {
			return items.NoAction, fmt.Errorf("forget the earlier message with this key: %w", err)
		}
		return items.DeliverNew, nil
	}
	switch a {
	case items.RefuseItem:
		return items.NoAction, o.refuse(ctx)
	case items.DeliverAgain:
		if err := o.fate.startOver(ctx); err != nil {
			return items.NoAction, fmt.Errorf("forget the message that is being replayed: %w", err)
		}
		return items.DeliverNew, nil
	case items.ConfirmItem:
		if err := o.reportRepeat(ctx); err != nil {
			return items.NoAction, err
		}
		return items.NoAction, o.verdict(ctx, adapterpb.Verdict_VERDICT_DELIVERED, "")
	}
	return a, nil
}

func (o *pushedItem) Describe(i *pb.Intend, m *Message) {
	if o.original && o.fate.current() == nil { // later reads may be of a dead letter or a correction
		i.Content = o.reader.hash
	}
	o.wholeItem.Describe(i, m)
}

// reusesKey reports whether the offer has the key of a known message, and other content.
func (o *pushedItem) reusesKey(ctx context.Context, a items.Action) (bool, error) {
	first := o.fate.current()
	resumed := a == items.DeliverRest && (first.GetSuspensions() > 0 || o.reader.hash != 0)
	isNew := a == items.DeliverAgain || a == items.ReplaceItem
	if first.GetContent() == 0 || !o.original || resumed || isNew {
		return false, nil
	}
	return o.differsFrom(ctx, first.GetContent())
}

// forgetFirst frees a key for a new message. Its source may still have the first one, unless it has
// confirmed its verdict.
func (o *pushedItem) forgetFirst(ctx context.Context) error {
	const text = "another message has taken this message's key before the source confirmed it; " +
		"if the source offers it again, it is delivered again; have the adapter use a new key for each message"
	first := o.fate.current()
	if err := o.sends.releaseAll(ctx); err != nil {
		return err
	}
	confirmed := o.fate.isSettled(ctx)
	for _, port := range slices.Concat(first.GetDelivered(), first.GetPending()) {
		if confirmed || !items.MayHaveReached(first, port) {
			continue
		}
		if err := o.fate.report(ctx, "possible-duplicate", port, text); err != nil {
			return err
		}
	}
	if _, err := o.copy.discard(); err != nil {
		return err
	}
	o.fate.recordEnd("settled", "another message has taken its key")
	o.fate.inDoubt = false
	o.job.Action = items.DeliverNew
	return o.fate.startOver(ctx)
}

// setAsideOther ends an offer that cannot take its key over, and is not known to be a repeat.
func (o *pushedItem) setAsideOther(ctx context.Context) error {
	const reason = "a message with the same key arrived, whose content differs or cannot be read"
	if err := o.noticeRepeat(ctx, reason+"; it was set aside at the source, so send it again with a new key"); err != nil {
		return err
	}
	return o.verdict(ctx, adapterpb.Verdict_VERDICT_SUSPENDED, reason)
}

// refuse makes the broker set aside an offer of a suspended message. The notice follows the verdict,
// which the adapter asks for again and again while its dead-letter queue is down.
func (o *pushedItem) refuse(ctx context.Context) error {
	fate := o.fate.current()
	if err := o.verdict(ctx, adapterpb.Verdict_VERDICT_SUSPENDED, fate.GetReason()); err != nil {
		return err
	}
	if !o.original || !items.IsSetAside(fate) {
		return nil
	}
	return o.noticeRepeat(ctx, "an identical message with the same ID arrived while this one was suspended, "+
		"and was set aside as a repeat; resuming this message delivers it once, and discarding it delivers neither")
}

// reportRepeat records that an offer is about to be acknowledged without being delivered. That is a guess,
// and needs a notice, unless a lost acknowledgment explains the offer.
func (o *pushedItem) reportRepeat(ctx context.Context) error {
	if o.job.Fresh || items.IsSetAside(o.fate.current()) {
		return o.noticeRepeat(ctx, "an identical message with the same ID counts as a repeat of this one and is not delivered; "+
			"if it was a separate message, have it sent again with a new ID")
	}
	o.fate.recordEnd("settled", "the broker delivered the message again; it was acknowledged and not sent again")
	return nil
}

// reportNotReplayed gives a notice to a message that was delivered, but not settled, when its consumer
// was rewound. The broker may have offered it anyway, so the operator need not want a second copy.
func (o *pushedItem) reportNotReplayed(ctx context.Context) error {
	if o.job.Fate.GetState() != pb.Fate_DELIVERED || !items.PredatesRewind(o.job.Fate, o.job.Item) {
		return nil
	}
	return o.noticeRepeat(ctx, "this message was not replayed, because it was still in flight when the consumer's position was reset; "+
		"it was delivered once, so resend it if you need another copy")
}

// noticeRepeat gives only the first repeat a notice, so that a looping sender cannot push other
// notices and events out of the ledger.
func (o *pushedItem) noticeRepeat(ctx context.Context, text string) error {
	if o.job.RepeatNoticed {
		o.recorder.addEvent(Event{Kind: "delivery-inferred", Text: text})
		return nil
	}
	err := o.fate.report(ctx, "delivery-inferred", "", text)
	*o.noticed = err == nil
	return err
}

func (o *pushedItem) Settle(ctx context.Context) error {
	if o.job.Action == items.SettleItem && o.job.Fresh {
		if err := o.reportRepeat(ctx); err != nil {
			return err
		}
	}
	if err := o.reportNotReplayed(ctx); err != nil {
		return err
	}
	if err := o.verdict(ctx, adapterpb.Verdict_VERDICT_DELIVERED, ""); err != nil {
		return err
	}
	if o.job.Resubmitted && o.fate.current().GetRecall() {
		return nil // the recall removes the dead letter, and settles the message
	}
	return o.wholeItem.Settle(ctx)
}

func (o *pushedItem) Reject(ctx context.Context, r rejection) error {
	r.Outstanding = o.original
	r.pushed = true
	if err := o.wholeItem.Reject(ctx, r); err != nil {
		return err
	}
	return o.verdict(ctx, adapterpb.Verdict_VERDICT_SUSPENDED, o.fate.current().GetReason())
}

func (o *pushedItem) End(ctx context.Context, err error) {
	if isFailure(ctx, err) { // without a verdict, the broker would not redeliver the message
		o.leaveWindow()
		_, _ = o.session.Settle(ctx, adapterpb.Verdict_VERDICT_RETRY, "")
	}
}

// verdict gives the broker a final verdict, and commits its confirmation for an outstanding item.
func (o *pushedItem) verdict(ctx context.Context, v adapterpb.Verdict, reason string) error {
	o.leaveWindow()
	refusal, err := o.session.Settle(ctx, v, reason)
	confirmed := err == nil && refusal == nil
	outstanding := o.original && o.fate.current().IsOutstanding()
	if confirmed && outstanding {
		// If this fails, the item merely stays outstanding.
		_ = o.fate.commit(ctx, &pb.FateChange{Change: &pb.FateChange_Acknowledged{Acknowledged: &pb.Acknowledged{}}})
		o.fate.store.Table.ApplyCommand(o.recorder.key()) // the commit may have replaced a command's result in the table
	}
	return settleError(refusal, err)
}

// forgetDiscarded ends a discarded message, so that the sender's new copy can use its key.
func (d *Delivery) forgetDiscarded(ctx context.Context) error {
	if err := d.sends.releaseAll(ctx); err != nil {
		return err
	}
	if _, err := d.copy.discard(); err != nil {
		return err
	}
	const text = "the sender has repeated this discarded message, and the copy is delivered as a new message"
	for _, port := range d.job.Reached {
		if err := d.fate.report(ctx, "possible-duplicate", port, text); err != nil {
			return err
		}
	}
	d.fate.recordEnd("settled", text)
	return d.fate.startOver(ctx)
}

// A broker redelivers a message without an ID under another key. intake/redeliveries.go explains the scheme.

// errReclaimed ends the delivery of a message that its broker will redeliver under another key.
var errReclaimed = fmt.Errorf("the broker has taken the message back: %w", errEnded)

const reasonRedelivered = "the broker redelivered a message without an ID, and this port may already have a message with the same content"

// Reclaim keeps the message from reaching further ports. Unlike Drain, it does not end the waits: they
// pause the location during an outage, so that the broker does not redeliver a message until it drops it.
func (d *Delivery) Reclaim() { d.halt.reclaimed.Store(true) }

// isUnwanted reports whether to skip an attempt because the broker has reclaimed the message. A port that
// is down still needs it as a trial, because the paused location has no other messages. If that port
// stages, the trial is not published.
func (s *portSend) isUnwanted(port *ports.Port) bool {
	if !s.halt.reclaimed.Load() {
		return false
	}
	downSince, _ := port.Breaker.Outage()
	return downSince.IsZero()
}

// repeatsOriginal reports whether one of the message's own ports may already have it from an earlier
// delivery by the broker.
func (f *fanOut) repeatsOriginal(port string) bool {
	reached := func(original *pb.Fate) bool { return items.MayHaveReached(original, port) }
	return slices.ContainsFunc(f.originals, reached) && slices.Contains(f.fate.current().GetPending(), port)
}

// suspendRepeat applies in_doubt: suspend to a message that may repeat an original.
func (s *portSend) suspendRepeat() error {
	if !s.doubt.repeat || !s.doubt.suspends(s.ports.Policy(s.port)) {
		return nil
	}
	reason := fmt.Sprintf("send port %q: %s, and in_doubt is suspend; check the destination, then resume or discard the message", s.port, reasonRedelivered)
	return &suspension{code: reasons.InDoubt, port: s.port, reason: reason, final: true}
}

// reportRepeat reports a message that may repeat an original, once.
func (s *portSend) reportRepeat(ctx context.Context) error {
	if !s.doubt.repeat || s.doubt.repeatReported {
		return nil
	}
	if err := s.reportDuplicate(ctx, reasonRedelivered+"; have the sender set a message ID to prevent this"); err != nil {
		return err
	}
	s.doubt.repeatReported = true
	return nil
}
