package sdk

import (
	"context"
	"errors"
	"sync/atomic"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A queue may have thousands of messages a second under way, and a goroutine, contexts and timers for
// each would cost more than all the rest. So a source can begin a delivery and a sink a send
// without waiting for its end. Whatever is unusual takes the way with a goroutine.

// Starter is a Sink that can have many sends under way without a goroutine for each.
type Starter interface {
	Sink
	// Start is called for messages whose content is in memory. It begins to send a message, and
	// calls done once with what Send would return, from any goroutine. The message is valid until then. If Start would have to wait, it does nothing and
	// returns false, and the SDK calls Send. The sink itself bounds the time until it calls done.
	Start(ctx context.Context, m *Message, done func(error)) (started bool)
}

// start sends a message without a goroutine, if the sink can and nothing has to be waited for.
func (p *port) start(m *adapterpb.Send) (started bool) {
	if p.starter == nil || m.GetStage() || p.s.accepting.Err() != nil || !isInMemory(m.GetMessage()) || !p.slots.TryAcquire(1) {
		return false
	}
	msg, err := sdkMessage(m.GetMessage(), nil)
	if err != nil || p.s.lease.check() != nil {
		p.slots.Release(1)
		return false // with a goroutine, the error is answered
	}
	p.s.begin()
	var over atomic.Bool
	done := func(err error) {
		if !over.Swap(true) {
			p.slots.Release(1)
			p.reportResult(err)
			p.s.tell(sentMessage(m.GetCall(), msg, "", err))
			p.s.end()
		}
	}
	err = p.guard("send", func() error {
		started = p.starter.Start(p.s.ctx, msg, done)
		return nil
	})
	switch {
	case err != nil: // a panic
		done(err)
		return true
	case !started:
		p.slots.Release(1)
		p.s.end()
	}
	return started
}

func isInMemory(m *adapterpb.Message) bool {
	for _, p := range m.GetParts() {
		if p.GetSpooled() != "" {
			return false
		}
	}
	return true
}

// tell queues a message for the runtime and never waits.
func (s *scope) tell(m *adapterpb.FromAdapter) {
	if !s.out.tryPut(m) {
		s.op(func() { _ = s.out.put(s.root.ctx, m) })
	}
}

// runKey is the context key of a call of Run.
type runKey struct{}

// StartDelivery begins a delivery like the function deliver of [PushedSource].Run, and calls done once
// with what deliver would return, from any goroutine; done must not wait. It is for deliveries with
// Body and Acknowledge. If the item has to wait, for example because max_in_flight items are under
// way, StartDelivery does nothing and returns false: call deliver instead. ctx is the one that Run
// was given, or one derived from it; its end does not end the delivery.
func StartDelivery(ctx context.Context, d Delivery, done func(Verdict, error)) (started bool) {
	r, ok := ctx.Value(runKey{}).(*pushRun)
	return ok && r.start(d, done)
}

func (r *pushRun) start(item Delivery, done func(Verdict, error)) (started bool) {
	l := r.l
	if item.Body == nil || item.Acknowledge == nil || item.Settle == nil || item.Item.Key == "" || !l.fitsInline(item.Body.Size) {
		return false
	}
	if l.ordered || r.accepting.Err() != nil || r.begin() != nil {
		return false
	}
	if !l.slots.TryAcquire(1) {
		r.end()
		return false
	}
	key := wireKey(item.Item.Key)
	d := &delivery{item: item, started: &startedDelivery{run: r, done: done}}
	if l.s.lease.check() == nil && l.hold(key, d) == nil {
		if l.s.out.tryPut(l.offerOf(key, item)) {
			if l.s.ctx.Err() != nil { // perhaps later than endAllStarted
				l.endStarted(key, d, 0, context.Cause(l.s.ctx), false)
			}
			return true
		}
		l.drop(key, d)
	}
	l.slots.Release(1)
	r.end()
	return false
}

// offerOf returns the offer of an item with its content.
func (l *pushed) offerOf(key string, item Delivery) *adapterpb.FromAdapter {
	b := item.Body
	part := &adapterpb.Part{
		Name: escapeInvalid(b.Name), ContentType: escapeInvalid(b.ContentType), Size: b.Size, Sha256: b.SHA256,
		Content: &adapterpb.Part_Inline{Inline: b.inline},
	}
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
		Location: l.name, Item: wireItem(key, item.Item),
		Content: &adapterpb.Content{Location: l.name, Key: key, Parts: []*adapterpb.Part{part}},
	}}}
}

// startedDelivery is what a delivery without a goroutine has instead of channels.
type startedDelivery struct {
	run      *pushRun
	done     func(Verdict, error)
	settling bool // the runtime's verdict is here; guarded by the location's lock
	over     atomic.Bool
	answered atomic.Bool // the runtime has the result of its verdict
}

// errReadOnce is the error for content that the runtime requests after it was sent with the offer.
var errReadOnce = Disconnected(errors.New("the item can be read once per offer: give it back with RETRY"))

// settleStarted carries out the verdict about a delivery without a goroutine. The caller has begun an
// operation.
func (l *pushed) settleStarted(key string, d *delivery, v decision) {
	settledWith := func(err error) {
		if err != nil {
			l.endStarted(key, d, 0, err, true)
			return
		}
		l.endStarted(key, d, v.verdict, nil, true)
	}
	if v.verdict == Delivered && l.s.lease.check() == nil {
		started := false
		err := l.guard("settle", func() error {
			started = d.item.Acknowledge(settledWith)
			return nil
		})
		if err != nil { // a panic
			settledWith(err)
		}
		if started || err != nil {
			return
		}
	}
	l.s.op(func() {
		_, err := l.callSettle(context.WithValue(l.s.ctx, reasonKey{}, v.reason), d.item, v.verdict)
		settledWith(err)
	})
}

// endStarted ends a delivery without a goroutine, once. answer: the runtime waits for the result.
func (l *pushed) endStarted(key string, d *delivery, v Verdict, err error, answer bool) {
	first := !d.started.over.Swap(true)
	// Drop the delivery before the runtime learns of the result, because the next offer under the
	// same key may follow at once.
	l.drop(key, d)
	if answer && !d.started.answered.Swap(true) { // also after endAllStarted: Close waits for the operation
		l.s.tell(settled(l.name, key, err))
		l.s.end()
	}
	if !first {
		return
	}
	l.slots.Release(1)
	if err == nil {
		d.started.run.noteSuccess()
	}
	d.started.done(v, err)
	d.started.run.end()
}

// endAllStarted ends the deliveries without a goroutine when the session ends.
func (l *pushed) endAllStarted() {
	l.mu.Lock()
	open := map[string]*delivery{}
	for key, d := range l.held {
		if d.started != nil {
			open[key] = d
		}
	}
	l.mu.Unlock()
	for key, d := range open {
		l.endStarted(key, d, 0, context.Cause(l.s.ctx), false)
	}
}
