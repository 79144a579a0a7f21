package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"unique"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// NextFate is the single definition of the legal changes to an item's fate. The state machine
// uses it, and so does the owner that proposed a change, once the change is committed:
//
//	(unknown) ── Intend ──▶ INTENDED ── Delivered(last port) ──▶ DELIVERED ── Settled ──▶ SETTLED ── Forget ──▶
//	                           │ ▲                                │        ▲
//	                   Suspend ▼ │ operator: resume               │        │ Settled
//	                        SUSPENDED ◀── Suspend(missing ports) ─┘        │
//	                           └── operator: discard ──▶ DISCARDED ────────┘
//
// Adopt moves an unknown or INTENDED item to DISCARDED. Progress, Notice and Acknowledged do not
// change the state. An item that is split becomes DELIVERED with the Parts change that finishes its
// last part; each open part has a fate of its own, with the same transitions. So has the result of a
// port that responds, in that port's progress.
//
// Changes are idempotent, so they can be retried after an indeterminate result. A nil fate is an
// unknown item. NextFate never modifies now. epoch and atMs come from the command that carries
// the change. NextFate handles one item, and ignores c.More.
func NextFate(now *pb.Fate, c *pb.FateChange, epoch uint64, atMs int64) (*pb.Fate, error) {
	switch k := c.GetChange().(type) {
	case *pb.FateChange_Intend:
		next, err := intend(now, k.Intend)
		if err == nil {
			next.Epoch = epoch
			next.IntendedAtMs = atMs
		}
		return next, err
	case *pb.FateChange_Delivered:
		return delivered(now, k.Delivered)
	case *pb.FateChange_TakeOver:
		return takenOver(now, k.TakeOver)
	case *pb.FateChange_Progress:
		next, err := progressed(now, k.Progress)
		if err != nil || next == now {
			return next, err
		}
		fromEarlierOwner := now.GetState() == pb.Fate_INTENDED && now.Epoch != epoch
		if fromEarlierOwner && now.IsUnsent() {
			next.Epoch = epoch // no earlier owner has sent the message, so it is simply in flight here
		}
		return next, nil
	case *pb.FateChange_Parts:
		return partsChanged(now, k.Parts, epoch)
	case *pb.FateChange_Notice, *pb.FateChange_Poll, *pb.FateChange_Checkpoint, *pb.FateChange_Draw:
		return now, nil
	case *pb.FateChange_Redirect:
		return redirect(now, k.Redirect)
	case *pb.FateChange_Suspend:
		next, err := suspend(now, k.Suspend)
		if err == nil {
			next.SuspendedAtMs = atMs
		}
		return next, err
	case *pb.FateChange_Acknowledged:
		return acknowledged(now), nil
	case *pb.FateChange_Adopt:
		return adopted(now, k.Adopt, epoch, atMs), nil
	case *pb.FateChange_Settled:
		return settled(now)
	case *pb.FateChange_Forget:
		return nil, nil
	}
	return nil, fmt.Errorf("%w: change of kind %T", ErrUnknown, c.GetChange())
}

// intend creates an item's fate. A repeated intent may add what was unknown before, but never
// changes the message ID, the state, or ports that were already chosen.
func intend(now *pb.Fate, i *pb.Intend) (*pb.Fate, error) {
	if i.GetMessageId() == "" {
		return nil, fmt.Errorf("%w: an intent needs a message ID", ErrIllegal)
	}
	if now == nil {
		f := &pb.Fate{State: pb.Fate_INTENDED, MessageId: i.MessageId, Pending: slices.Clone(i.Ports), KeptOn: i.KeptOn}
		// This is a hot path, so skip the encoding if the details would be empty.
		if i.OrderKey != "" || i.Likeness != 0 || i.Content != 0 || len(i.Unsent) > 0 || i.Request != nil {
			f.SetDetails(&pb.FateDetails{Request: i.Request, OrderKey: i.OrderKey, Likeness: i.Likeness, Content: i.Content, Progress: unsent(i.Unsent)})
		}
		f.AppendSeeds(i.Seeds)
		setProcessing(f, i)
		setGap(f, i)
		return f, nil
	}
	if now.MessageId != i.MessageId {
		return nil, fmt.Errorf("%w: it already has message ID %s", ErrIllegal, now.MessageId)
	}
	next := clone(now)
	if unrouted(now) { // no route matched the item before
		next.Pending = slices.Clone(i.Ports)
		if len(i.Unsent) > 0 {
			changeDetails(next, func(d *pb.FateDetails) { d.Progress = unsent(i.Unsent) })
		}
		if i.Seeds != nil {
			changeDetails(next, func(d *pb.FateDetails) { d.Seeds = i.Seeds })
		}
		if len(i.Ports) > 0 {
			setProcessing(next, i)
		}
	}
	if i.Content != 0 {
		// A streamed item gets its hash after the first intent. An item that was corrected at its
		// source gets a new one, unless a port may have the old content.
		if now.GetContent() == 0 || !mayHaveBeenSent(now) {
			changeDetails(next, func(d *pb.FateDetails) { d.Content = i.Content })
		}
	}
	next.KeptOn = cmp.Or(i.KeptOn, next.KeptOn)
	return next, nil
}

// unrouted reports whether an intended item has no ports yet.
func unrouted(f *pb.Fate) bool {
	hasPorts := len(f.Pending) > 0 || len(f.Delivered) > 0
	return f.State == pb.Fate_INTENDED && !hasPorts
}

// isUnfinished reports whether an item is in flight or suspended. f may be nil.
func isUnfinished(f *pb.Fate) bool {
	return f.GetState() == pb.Fate_INTENDED || f.GetState() == pb.Fate_SUSPENDED
}

// mayHaveBeenSent reports whether any port may have the message or a part of it.
func mayHaveBeenSent(f *pb.Fate) bool { return len(f.Delivered) > 0 || !f.IsUnsent() }

func delivered(now *pb.Fate, d *pb.Delivered) (*pb.Fate, error) {
	if now == nil {
		return nil, fmt.Errorf("%w: delivered without intent", ErrIllegal)
	}
	next := clone(now)
	for _, p := range d.GetPorts() {
		if i := slices.Index(next.Pending, p); i >= 0 {
			next.Pending = slices.Delete(next.Pending, i, i+1)
			next.Delivered = append(next.Delivered, p)
			if d.GetDestination() != 0 || hasDelivery(next, p) {
				addDelivery(next, p, d.GetDestination())
			}
			if d.GetReply() != nil {
				changeRequest(next, func(k *pb.RequestKey) { k.Reply = d.GetReply() })
			}
		}
	}
	return completeDelivery(next), nil
}

// completeDelivery marks an intended item as delivered if no port is pending.
func completeDelivery(f *pb.Fate) *pb.Fate {
	// An item without any port has not been routed, and must not be settled.
	reachedAllPorts := len(f.Pending) == 0 && len(f.Delivered) > 0
	if f.State == pb.Fate_INTENDED && reachedAllPorts {
		f.State = pb.Fate_DELIVERED
		// Receipts remain until they have been released at the destination.
		dropProgress(f, func(p *pb.Progress) bool { return p.State != pb.Progress_STAGED })
		changeNumbers(f, func([]*pb.Number) []*pb.Number { return nil })
	}
	return f
}

// redirect replaces a pending port.
func redirect(now *pb.Fate, r *pb.Redirect) (*pb.Fate, error) {
	switch {
	case now == nil:
		return nil, fmt.Errorf("%w: redirected without intent", ErrIllegal)
	case r.GetTo() == "":
		return nil, fmt.Errorf("%w: redirected to no port", ErrIllegal)
	}
	next := clone(now)
	if r.GetRenamed() {
		renamePort(next, r.GetFrom(), r.GetTo())
		if !slices.Equal(now.Pending, next.Pending) {
			moveFailure(next, r.GetFrom(), r.GetTo())
		}
		return next, nil
	}
	i := slices.Index(next.Pending, r.GetFrom())
	if i >= 0 {
		redirectFailure(next, r)
	}
	if r.GetMaybeSent() {
		changeRequest(next, func(k *pb.RequestKey) { k.MaybeSent = true })
	}
	switch {
	case i < 0: // redirected before, or delivered meanwhile
	case slices.Contains(next.Pending, r.GetTo()), slices.Contains(next.Delivered, r.GetTo()):
		next.Pending = slices.Delete(next.Pending, i, i+1)
	default:
		next.Pending[i] = r.GetTo()
		inheritNumbers(next, r.GetFrom(), r.GetTo())
	}
	return completeDelivery(next), nil
}

// VersionOfReasons is the first version that stores the codes of reasons.
const VersionOfReasons = 8

func suspend(now *pb.Fate, s *pb.Suspend) (*pb.Fate, error) {
	switch {
	case now == nil:
		return nil, fmt.Errorf("%w: suspended without intent", ErrIllegal)
	case now.State == pb.Fate_SETTLED, now.State == pb.Fate_DELIVERED && len(s.GetMissing()) == 0:
		return nil, fmt.Errorf("%w: it is already delivered", ErrIllegal)
	case now.State == pb.Fate_DISCARDED:
		return nil, fmt.Errorf("%w: it is discarded", ErrIllegal)
	}
	next := clone(now)
	if len(s.GetMissing()) > 0 { // the item's ports are those of an earlier deployment
		if s.GetKeepDeliveries() {
			rememberDeliveries(next, s.Missing)
		}
		if now.State == pb.Fate_DELIVERED {
			restartParts(next)
		}
		next.Pending = slices.Clone(s.Missing)
		next.Delivered = slices.DeleteFunc(next.Delivered, func(port string) bool { return slices.Contains(s.Missing, port) })
	}
	next.State = pb.Fate_SUSPENDED
	next.Reason = unique.Make(s.GetReason()).Value() // a failing port may suspend a million items for the same reason
	next.Suspensions++
	changeDetails(next, func(d *pb.FateDetails) {
		d.Code = s.GetCode()
		d.Name = s.GetName()
		d.Context = s.GetContext()
		d.Attempts = s.GetAttempts()
		d.Outstanding = s.GetOutstanding()
		if d.Request != nil {
			d.Request.Refused = s.GetRefused()
		}
	})
	next.PackDetails()
	return next, nil
}

// acknowledged returns the fate of an item that its broker no longer redelivers.
func acknowledged(now *pb.Fate) *pb.Fate {
	if !now.IsOutstanding() {
		return now
	}
	next := clone(now)
	changeDetails(next, func(d *pb.FateDetails) { d.Outstanding = false })
	if next.State == pb.Fate_SUSPENDED {
		next.PackDetails()
	}
	return next
}

// unsuspend ends a suspension, and sets Recall so that the owner requests the item from its source
// again. It clears Unclear, which marks an item of uncertain source, because the operator's command
// confirms the source.
func unsuspend(next *pb.Fate, state pb.Fate_State) *pb.Fate {
	next.State = state
	next.Recall = true
	next.Unclear = false
	next.Reason = ""
	next.SuspendedAtMs = 0
	changeDetails(next, func(d *pb.FateDetails) {
		d.Code = nil
		d.Name = ""
		d.Context = nil
		d.Attempts = nil
	})
	return next
}

// resumed returns the fate of a suspended item that is to be sent again. If port is set, the
// item is sent only to that port.
func resumed(now *pb.Fate, port string) *pb.Fate {
	next := clone(now)
	resumeParts(next, port)
	remaining := resumeResults(next, port)
	onlyResults := len(remaining) > 0 && len(remaining) == len(next.Pending)
	if port != "" && !onlyResults {
		next.Pending = without(next.Pending, remaining...)
		if len(next.Pending)+len(next.Delivered) == 0 { // a message's only port uses the message ID
			changeSeeds(next, func(s *pb.DeliverySeeds) { s.Set(port, "") })
		}
		if len(next.Pending) == 1 {
			moveFailure(next, next.Pending[0], port)
			inheritNumbers(next, next.Pending[0], port)
		}
		// The other ports are waived: the item may leave its source although they never get it.
		changeDetails(next, func(d *pb.FateDetails) { d.Waived = append(d.Waived, without(next.Pending, port)...) })
		next.Pending = append(without([]string{port}, next.Delivered...), remaining...)
	}
	return completeDelivery(unsuspend(next, pb.Fate_INTENDED)) // the last port may have acknowledged late
}

func without(ports []string, excluded ...string) []string {
	return slices.DeleteFunc(slices.Clone(ports), func(port string) bool { return slices.Contains(excluded, port) })
}

// discarded returns the fate of a suspended item that is not sent to any further port.
func discarded(now *pb.Fate) *pb.Fate {
	next := unsuspend(clone(now), pb.Fate_DISCARDED)
	next.Pending = nil
	changeRequest(next, func(k *pb.RequestKey) { k.Discarded = true })
	return next
}

// adopted returns the fate of an item that an operator has marked as delivered. A known item
// changes only if it is INTENDED, so a suspended item still waits for a decision.
func adopted(now *pb.Fate, a *pb.Adopt, epoch uint64, atMs int64) *pb.Fate {
	switch {
	case now == nil:
		f := &pb.Fate{State: pb.Fate_DISCARDED, MessageId: a.GetMessageId(), Epoch: epoch, IntendedAtMs: atMs}
		if a.GetSkipped() {
			f.Reason = reasonSkipped
		}
		if a.GetLikeness() != 0 {
			f.SetDetails(&pb.FateDetails{Likeness: a.GetLikeness()})
		}
		return f
	case now.State != pb.Fate_INTENDED:
		return now
	}
	next := clone(now)
	next.State = pb.Fate_DISCARDED
	next.Pending = nil
	return next
}

func settled(now *pb.Fate) (*pb.Fate, error) {
	switch now.GetState() {
	case pb.Fate_DELIVERED, pb.Fate_SETTLED, pb.Fate_DISCARDED:
		next := shallowClone(now)
		next.State = pb.Fate_SETTLED
		next.Recall = false
		dropProgress(next, func(*pb.Progress) bool { return true })
		return next, nil
	}
	return nil, fmt.Errorf("%w: settled before it was delivered to every port", ErrIllegal)
}

// changeRequest changes the details of a fate that belongs to a request.
func changeRequest(f *pb.Fate, change func(*pb.RequestKey)) {
	if f.GetRequest() != nil {
		changeDetails(f, func(d *pb.FateDetails) { change(d.Request) })
	}
}

func changeDetails(f *pb.Fate, change func(*pb.FateDetails)) {
	d := f.Details()
	change(d)
	f.SetDetails(d)
}

func clone(f *pb.Fate) *pb.Fate {
	if f == nil {
		return nil
	}
	next := shallowClone(f)
	next.Pending = slices.Clone(f.Pending)
	next.Delivered = slices.Clone(f.Delivered)
	return next
}

// shallowClone returns a copy whose lists of ports must not be modified.
func shallowClone(f *pb.Fate) *pb.Fate {
	next := &pb.Fate{
		State: f.State, MessageId: f.MessageId, Pending: f.Pending, Delivered: f.Delivered,
		Reason: f.Reason, Epoch: f.Epoch, IntendedAtMs: f.IntendedAtMs, SuspendedAtMs: f.SuspendedAtMs,
		Recall: f.Recall, Unclear: f.Unclear, Suspensions: f.Suspensions, KeptOn: f.KeptOn,
	}
	next.ShareDetails(f)
	return next
}
