package delivery

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A message's branches, one for each port, run concurrently, and nothing waits for them. A branch that
// must wait leaves a ticket in its port's queue, and its goroutine returns. Whichever goroutine finishes
// the last branch continues the delivery.

// errHandedOver means that another goroutine continues the delivery. The callers must pass it up
// without touching the delivery again.
var errHandedOver = errors.New("the delivery continues after its last send")

// mustWait interrupts a send until its port's queue resumes it. The same calls then continue it.
type mustWait struct{ *items.Ticket }

func (w mustWait) Error() string { return "waiting for send port " + w.Port }

func isWaiting(err error) bool {
	_, waiting := errors.AsType[mustWait](err)
	return waiting
}

// pass is one round of sending a message to its pending ports.
type pass struct {
	branches []branch
	unread   error        // from reading the rest of a streamed item
	tasks    atomic.Int64 // the unfinished branches, and that read
}

// branch takes a message to one port, or to the ports that replace it.
type branch struct {
	port    string
	m       *Message
	stream  *stream // nil if the content is complete
	inDoubt bool
	// joined is the progress at the first port when the pass began. It may name a batch marker.
	joined *pb.Progress
	send   *portSend // nil until the current port's send has begun
	err    error
}

// sendToPorts sends the message to all pending ports, while it reads the rest of a streamed item. It
// returns errHandedOver or the result of endPass.
func (d *Delivery) sendToPorts(ctx context.Context, m *Message) error {
	fate := d.fate.current()
	p := &pass{branches: make([]branch, len(fate.GetPending()))}
	for i, port := range fate.GetPending() {
		p.branches[i] = branch{port: port, m: m, stream: d.stream, inDoubt: d.fate.isInDoubt(), joined: fate.ProgressAt(port)}
	}
	if d.stream == nil {
		d.journal.reportArrival(&d.fate, d.m)
	}
	d.responses.relayRefusal(ctx)
	d.sends.begin(d.steps.source, d.choice.routed && !d.fate.isInDoubt())

	// This goroutine takes the first branch, unless it has to read.
	others := p.branches
	sendsFirst := d.stream == nil && len(others) > 0
	if sendsFirst {
		others = others[1:]
	}
	p.tasks.Store(int64(1 + len(others)))
	d.activity.add(len(others))
	for i := range others {
		d.cfg.Go(func() { d.continueBranch(ctx, p, &others[i]) })
	}
	var last bool
	if sendsFirst {
		last = d.runBranch(ctx, p, &p.branches[0])
	} else {
		p.unread = d.finishReading(ctx)
		last = p.endTask(d.activity)
	}
	if !last {
		return errHandedOver
	}
	return d.endPass(ctx, p)
}

// runBranch runs a branch until it ends or must wait. It reports whether that has completed the pass.
func (d *Delivery) runBranch(ctx context.Context, p *pass, b *branch) (last bool) {
	b.err = d.sends.deliver(ctx, b)
	if wait, ok := errors.AsType[mustWait](b.err); ok {
		wait.Resume = func() { d.continueBranch(ctx, p, b) }
		d.activity.watch()
		d.cfg.Scheduler.Wait(wait.Ticket)
		return false
	}
	if b.joined.GetMarker() != "" {
		d.sends.leaveUnusedMarker(ctx, b.joined)
	}
	return p.endTask(d.activity)
}

// continueBranch is runBranch for a goroutine other than the one that began the pass.
func (d *Delivery) continueBranch(ctx context.Context, p *pass, b *branch) {
	if d.runBranch(ctx, p, b) {
		d.afterPass(d.endPass(ctx, p))
	}
}

// endTask reports whether the caller's task was the last, and so becomes that of the whole delivery.
func (p *pass) endTask(a *activity) (last bool) {
	if p.tasks.Add(-1) == 0 {
		return true
	}
	a.add(-1)
	return false
}

// endPass returns nil if the message is now delivered or suspended.
func (d *Delivery) endPass(ctx context.Context, p *pass) error {
	errs := make([]error, len(p.branches))
	for i := range p.branches {
		errs[i] = p.branches[i].err
	}
	if p.unread != nil {
		return d.abandon(ctx, p.unread, errs)
	}
	d.journal.countReceived(&d.fate, d.m)
	if d.fate.current().GetState() == pb.Fate_DELIVERED {
		d.journal.countCompleted()
		return nil
	}
	d.fate.markInDoubt()
	err := cmp.Or(sendError(errs), errEnded)
	if s, ok := errors.AsType[*suspension](err); ok {
		return d.suspendUnsent(ctx, s.reason)
	}
	return cmp.Or(d.recordPartial(ctx), err)
}
