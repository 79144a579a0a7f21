package sdk

import (
	"context"
	"errors"
	"sync/atomic"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A queue may deliver thousands of messages per second. A goroutine, contexts and timers for
// each one would dominate the cost, so sources and sinks can use this asynchronous fast path.
// Anything unusual falls back to the regular path with a goroutine.

// AsyncSink is a Sink that can have many sends in flight without a goroutine for each.
type AsyncSink interface {
	Sink
	// Start begins sending a message whose content is in memory. It must call done exactly once,
	// from any goroutine, with the result that Send would return, and must enforce its own
	// timeout. The message is valid until done is called. If Start would block, it does nothing
	// and returns false, and the SDK calls Send.
	Start(ctx context.Context, m *Message, done func(error)) (started bool)
}

// start sends a message without a goroutine, if the sink supports that and nothing would block.
func (p *port) start(m *adapterpb.Send) (started bool) {
	if p.async == nil {
		return false
	}
	plainSend := !m.GetStage() && !m.GetSenderWaits()
	if !plainSend || !isInMemory(m.GetMessage()) {
		return false
	}
	draining := p.s.accepting.Err() != nil
	if draining || !p.slots.TryAcquire(1) {
		return false
	}
	// If a check below fails, the regular path repeats it and reports the error.
	msg, err := sdkMessage(m.GetMessage(), nil)
	if err != nil || p.s.lease.check() != nil {
		p.slots.Release(1)
		return false
	}
	throttled := p.throttle.check() != nil
	if throttled || p.connection.failing.Load() {
		p.slots.Release(1)
		return false
	}
	msg.expectResponse(m)
	p.s.begin()
	var finished atomic.Bool
	answer := func(err error) {
		p.slots.Release(1)
		p.throttle.note(err)
		p.reportResult(withoutMessageValues(err, msg))
		p.s.emitAsync(p.sentMessage(m.GetCall(), msg, "", err))
		p.s.end()
	}
	done := func(err error) {
		switch {
		case finished.Swap(true):
		case needsCheck(err):
			p.s.op(func() { answer(p.withCheck(err)) }) // done must not block
		default:
			answer(err)
		}
	}
	err = p.recoverPanic("send", func() error {
		started = p.async.Start(p.s.ctx, msg, done)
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

// emitAsync queues a message for the runtime without blocking.
func (s *scope) emitAsync(m *adapterpb.FromAdapter) {
	if !s.out.tryPut(m) {
		s.op(func() { _ = s.out.put(s.root.ctx, m) })
	}
}

// runKey is the context key of the current pushRun.
type runKey struct{}

// StartDelivery is a non-blocking version of the deliver function passed to [PushedSource].Run.
// The Delivery must have Body and Acknowledge set. The SDK calls done exactly once, from any
// goroutine, with the result that deliver would return; done must not block.
//
// If the item would have to wait, for example because max_in_flight items are in flight,
// StartDelivery does nothing and returns false: call deliver instead. ctx must be Run's context
// or derived from it. Canceling ctx does not cancel the delivery.
func StartDelivery(ctx context.Context, d Delivery, done func(Verdict, error)) (started bool) {
	r, ok := ctx.Value(runKey{}).(*pushRun)
	return ok && r.start(d, done)
}

// start implements StartDelivery.
func (r *pushRun) start(item Delivery, done func(Verdict, error)) (started bool) {
	l := r.l
	if item.Settle == nil || item.Item.Key == "" {
		return false // the regular path reports the invalid Delivery
	}
	supportsAsync := item.Body != nil && item.Acknowledge != nil
	if !supportsAsync || !l.fitsInline(item.Body.Size) {
		return false
	}
	if l.ordered || item.FormerKey != "" {
		return false // only the regular path supports these
	}
	if r.accepting.Err() != nil {
		return false // paused or draining
	}
	if err := r.begin(); err != nil {
		return false
	}
	if !l.window.tryAcquire() {
		r.end()
		return false
	}
	key := wireKey(item.Item.Key)
	d := &delivery{item: item, async: &asyncDelivery{run: r, done: done}}
	if l.s.lease.check() == nil && l.hold(key, d) == nil {
		if l.s.out.tryPut(l.offerOf(key, item)) {
			// If the session has ended, finishAllAsync may have run before this delivery was held.
			if l.s.ctx.Err() != nil {
				l.finishAsync(key, d, 0, context.Cause(l.s.ctx), false)
			}
			return true
		}
		l.drop(key, d)
	}
	l.window.release()
	r.end()
	return false
}

// offerOf builds an offer that includes the item's content.
func (l *pushed) offerOf(key string, item Delivery) *adapterpb.FromAdapter {
	b := item.Body
	part := &adapterpb.Part{
		Name: escapeInvalid(b.Name), ContentType: escapeInvalid(b.ContentType), Size: b.Size, Sha256: b.SHA256,
		Content: &adapterpb.Part_Inline{Inline: b.inline},
	}
	offer := l.newOffer(key, item.Item)
	offer.Content = &adapterpb.Content{Location: l.name, Key: key, Parts: []*adapterpb.Part{part}, Dropped: l.wireDropped(item.Item.Dropped)}
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: offer}}
}

// asyncDelivery is the state of a delivery begun by StartDelivery.
type asyncDelivery struct {
	run      *pushRun
	done     func(Verdict, error)
	settling bool // the verdict has arrived; guarded by the location's lock
	finished atomic.Bool
	answered atomic.Bool // Settled has been sent
}

// errReadOnce is the error for content that the runtime requests after it was sent with the offer.
var errReadOnce = Disconnected(errors.New("the item can be read only once per offer; settle it with RETRY for redelivery"))

// settleAsync applies a verdict to an async delivery. The caller must have called scope.begin;
// finishAsync calls scope.end.
func (l *pushed) settleAsync(key string, d *delivery, v decision) {
	settledWith := func(err error) {
		if err != nil {
			l.finishAsync(key, d, 0, err, true)
			return
		}
		l.finishAsync(key, d, v.verdict, nil, true)
	}
	if v.verdict == Delivered && l.s.lease.check() == nil {
		started := false
		err := l.recoverPanic("settle", func() error {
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

// finishAsync completes an async delivery exactly once. If answer is set, it also replies to the
// runtime's Settle message.
func (l *pushed) finishAsync(key string, d *delivery, v Verdict, err error, answer bool) {
	first := !d.async.finished.Swap(true)
	// Drop the delivery before replying, because the same key may be offered again immediately.
	l.drop(key, d)
	// Reply even if finishAllAsync came first, because closing the endpoint waits for this settle.
	if answer && !d.async.answered.Swap(true) {
		l.s.emitAsync(settled(l.name, key, err))
		l.s.end()
	}
	if !first {
		return
	}
	l.window.release()
	if err == nil {
		d.async.run.noteSuccess()
	} else if answer {
		d.async.run.noteSettleFailure(err)
	}
	d.async.done(v, err)
	d.async.run.end()
}

// finishAllAsync completes all async deliveries when the session ends.
func (l *pushed) finishAllAsync() {
	l.mu.Lock()
	open := map[string]*delivery{}
	for key, d := range l.held {
		if d.async != nil {
			open[key] = d
		}
	}
	l.mu.Unlock()
	for key, d := range open {
		l.finishAsync(key, d, 0, context.Cause(l.s.ctx), false)
	}
}
