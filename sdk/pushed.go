package sdk

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// pushed is a receive location with a PushedSource.
type pushed struct {
	*endpoint
	src        PushedSource
	generation *generation
	// inlineMax is the maximum size of content sent with an offer. It drops to 0 once an item's
	// content exceeds its declared Size.
	inlineMax atomic.Int64
	ordered   bool
	window    *offerWindow
	widener   func(extra int) // nil unless the source widens
	recaller  recaller        // nil unless the source can recall
	// recallSlots limits the suspended items that are being fetched again; see Recaller.
	recallSlots *semaphore.Weighted
	// deliveries tracks deliveries across all calls to Run.
	deliveries sync.WaitGroup
	// awaitingSlot counts the items that the source has fetched, and the window has no room for.
	awaitingSlot atomic.Int64

	mu sync.Mutex
	// held maps keys to the deliveries offered to the runtime.
	held map[string]*delivery
	// recalls holds the keys of the items being recalled.
	recalls map[string]bool
}

// decision is a verdict with its reason.
type decision struct {
	verdict Verdict
	reason  string
}

// delivery is one call to deliver, from the offer until it returns. Each channel buffers one
// request; a second request of the same kind is dropped.
type delivery struct {
	item     Delivery
	takeCh   chan *adapterpb.Take
	settleCh chan decision
	answerCh chan *adapterpb.Settle // nil unless the item is a request

	// opened means that the content has been read, which can happen only once. failed is the
	// read error.
	opened bool
	failed error

	// async is set for a delivery begun by StartDelivery, which has no goroutine and no channels.
	async *asyncDelivery
}

func newPushed(e *endpoint, g *generation, src PushedSource, c *adapterpb.Endpoint) *pushed {
	l := &pushed{
		endpoint: e, generation: g, src: src, held: map[string]*delivery{}, recalls: map[string]bool{},
		recallSlots: semaphore.NewWeighted(int64(max(1, c.GetMaxInFlight()))),
	}
	l.inlineMax.Store(min(c.GetOfferInlineMax(), inlineCap))
	l.recaller, _ = implementation(src).(recaller)
	l.ordered = c.GetOrdered()
	if l.ordered {
		l.window = newOfferWindow(1) // keeps the order even if the source delivers concurrently
	} else {
		l.window = newOfferWindow(int(max(1, c.GetMaxInFlight())))
		l.widener = widenerOf(src)
	}
	return l
}

// poll does nothing, because a pushed source is never polled.
func (l *pushed) poll() {}

func (l *pushed) pause(on bool) {
	if l.generation.h.isAnnounced() { // its successor gets the pause, and it must not refuse its senders
		return
	}
	if l.pausing.set(on) {
		l.s.spawn(l.reportPause)
	}
}

// reportPause reports the beginning or end of a pause.
func (l *pushed) reportPause() {
	state := adapterpb.EndpointState_IDLE
	err := l.throttle.check()
	if err != nil {
		state = adapterpb.EndpointState_BACKING_OFF
	}
	if l.s.accepting.Err() == nil {
		l.report(state, err) // report changes the state to stopped during a pause
	}
}

func (l *pushed) close() error {
	l.generation.closing()
	defer l.generation.closed()
	return l.recoverPanic("close", l.src.Close)
}

// errNotHeld is the error for an item that its broker has reclaimed. The broker will redeliver
// it, so the runtime must keep the item's fate.
func errNotHeld(key string) error {
	return Disconnected(fmt.Errorf("item %q is not currently held; the source will redeliver it", key))
}

// take passes the runtime's read request to the item's delivery. A drain must wait for the reply,
// so the request counts as an operation from scope.begin here until scope.end after the reply.
func (l *pushed) take(t *adapterpb.Take) {
	l.s.begin()
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.held[t.GetKey()]
	if d == nil || !d.matchesSerial(t.GetSerial()) {
		l.s.op(func() { l.emit(readFailed(t, errNotHeld(t.GetKey()))) })
		l.s.end()
		return
	}
	if d.async != nil {
		l.s.emitAsync(readFailed(t, errReadOnce))
		l.s.end()
		return
	}
	select {
	case d.takeCh <- t: // the receiver of t ends the operation
	default:
		l.s.end() // the reply to the first Take covers this one
	}
}

// settle passes the runtime's verdict to the item's delivery. Like take, it begins an operation.
func (l *pushed) settle(m *adapterpb.Settle) {
	if m.GetAnswer() != nil {
		l.answer(m)
		return
	}
	v := sdkVerdict(m.GetVerdict())
	if v == 0 {
		err := Permanent(fmt.Errorf("unknown verdict %d; is the runtime newer than the adapter?", m.GetVerdict()))
		l.s.op(func() { l.emit(settled(l.name, m.GetKey(), err)) })
		return
	}
	l.s.begin()
	if d := l.decide(m.GetKey(), decision{v, m.GetReason()}); d != nil {
		l.settleAsync(m.GetKey(), d, decision{v, m.GetReason()}) // ends the operation
	}
}

// decide passes a verdict to the delivery's goroutine. For an async delivery, the first call
// returns the delivery instead, and the caller must end the operation. Otherwise the operation
// ends here or in the delivery's goroutine.
func (l *pushed) decide(key string, v decision) (started *delivery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.held[key]
	switch {
	case d == nil:
		l.s.op(func() { l.emit(settled(l.name, key, errNotHeld(key))) })
	case d.async == nil:
		select {
		case d.settleCh <- v:
			return nil
		default:
		}
	case !d.async.settling:
		d.async.settling = true
		return d
	}
	l.s.end()
	return nil
}

// drop removes a delivery. Its channels receive nothing afterward.
func (l *pushed) drop(key string, d *delivery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.held[key] == d {
		delete(l.held, key)
	}
}

// run receives items until the drain, except while paused. If the source's Run fails, it is
// retried with backoff.
func (l *pushed) run() {
	l.reportPause() // the location may start paused
	if l.s.lease.wait(l.s.accepting) != nil {
		return
	}
	defer context.AfterFunc(l.s.ctx, l.finishAllAsync)()
	defer l.report(adapterpb.EndpointState_STOPPED, nil)
	defer l.deliveries.Wait() // no further delivery can begin now
	var retry backoff
	for l.awaitUnpaused() {
		started := time.Now()
		err := l.receive(&retry)
		if l.s.accepting.Err() != nil {
			return
		}
		if errors.Is(err, errPaused) {
			retry.reset()
			continue
		}
		if err == nil {
			err = errors.New("the source stopped unexpectedly")
		}
		if time.Since(started) > backoffLimit {
			retry.reset()
		}
		l.report(adapterpb.EndpointState_BACKING_OFF, err)
		if l.sleepUnpaused(max(reconnectDelay(&retry, err), l.throttle.left())) != nil {
			return
		}
	}
}

// reconnectDelay returns the delay after Run has failed with err. It does not grow while the broker
// is unreachable, so that the location continues soon after a restart.
func reconnectDelay(retry *backoff, err error) time.Duration {
	if marked, ok := errors.AsType[*kindError](err); ok && marked.unreached {
		retry.reset()
	}
	return retry.next()
}

// awaitUnpaused waits while the location is paused. It returns false on drain.
func (l *pushed) awaitUnpaused() bool {
	for l.s.accepting.Err() == nil {
		paused, changed := l.pausing.get()
		if !paused {
			return true
		}
		select {
		case <-changed:
		case <-l.s.accepting.Done():
		}
	}
	return false
}

// sleepUnpaused waits for d, or until a pause begins. It returns an error on drain.
func (l *pushed) sleepUnpaused(d time.Duration) error {
	ctx, paused, stop := l.pausing.untilPause(l.s.accepting)
	defer stop()
	if !paused {
		_ = sleep(ctx, d)
	}
	return l.s.notDraining()
}

// deliverOne offers an item to the runtime and serves the runtime's requests until the item is
// settled. A pause or drain, which cancels accepting, withdraws the offer unless the runtime has
// already taken the item. An item whose content was sent with the offer counts as taken.
func (l *pushed) deliverOne(ctx, accepting context.Context, item Delivery) (Verdict, error) {
	key := wireKey(item.Item.Key)
	d := &delivery{item: item, takeCh: make(chan *adapterpb.Take, 1), settleCh: make(chan decision, 1)}
	if item.request != nil {
		d.answerCh = make(chan *adapterpb.Settle, 1)
	}
	if err := l.hold(key, d); err != nil {
		return 0, err
	}
	defer func() {
		l.drop(key, d)
		l.answerLate(key, d)
	}()

	offer := l.buildOffer(ctx, key, d)
	if accepting.Err() != nil {
		return 0, context.Cause(accepting)
	}
	if err := l.s.out.put(ctx, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: offer}}); err != nil {
		return 0, err
	}
	if item.Offered != nil {
		item.Offered()
	}
	var left <-chan struct{}
	if item.request != nil {
		if sender := item.request.sender; sender != nil {
			left = sender.Done()
		}
		defer func() { item.request.taken = d.opened }()
	}
	withdrawn := accepting.Done()
	if offer.Content != nil {
		withdrawn = nil
	}
	for {
		select {
		case t := <-d.takeCh:
			l.readOffered(ctx, t, d)
			withdrawn = nil
		case r := <-d.settleCh:
			v, err := l.callSettle(context.WithValue(ctx, reasonKey{}, r.reason), item, r.verdict)
			// Drop the delivery before replying, because the same key may be offered again
			// immediately.
			l.drop(key, d)
			l.emit(settled(l.name, key, err))
			l.s.end() // begun in settle
			return v, err
		case answer := <-d.answerCh:
			item.request.answer = answer
			return sdkVerdict(answer.GetVerdict()), nil
		case <-left:
			l.reportSenderLeft(key, item.request)
			left = nil
		case <-withdrawn:
			l.reportReclaimed(key)
			return 0, context.Cause(accepting)
		case <-ctx.Done():
			l.reportReclaimed(key)
			return 0, context.Cause(ctx)
		case <-l.s.ctx.Done():
			return 0, context.Cause(l.s.ctx)
		}
	}
}

// reportReclaimed tells the runtime that an offer has ended without a verdict. This matters only
// for a "once:" key (see Item.Key): the broker's redelivery gets a new key, so the runtime would
// otherwise deliver both copies.
func (l *pushed) reportReclaimed(key string) {
	if oncekey.Is(key) {
		left := &adapterpb.SenderLeft{Location: l.name, Key: key}
		l.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_SenderLeft{SenderLeft: left}})
	}
}

// buildOffer returns the offer for a delivery, with the content if that is small.
func (l *pushed) buildOffer(ctx context.Context, key string, d *delivery) *adapterpb.Offer {
	item := &d.item
	offer := l.newOffer(key, item.Item)
	offer.Fresh = item.Fresh
	if item.FormerKey != "" {
		offer.FormerKey = wireKey(item.FormerKey)
	}
	if l.fitsInline(item.Item.Size) {
		offer.Content = l.readInline(ctx, key, d)
	}
	if r := item.request; r != nil {
		offer.Item.Request = r.wire
		// Many requests may wait only if those whose senders give up can be dropped.
		offer.Widens = offer.Widens || !l.ordered && r.sender != nil
		offer.TimeoutMs = max(time.Until(r.deadline).Milliseconds(), 1)
	}
	return offer
}

// hold registers a delivery, so that Take and Settle find it.
func (l *pushed) hold(key string, d *delivery) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	// Any recall is finished: this delivery or an earlier one now holds the item.
	delete(l.recalls, key)
	if l.held[key] != nil {
		return fmt.Errorf("item %q %w", key, errInFlight)
	}
	l.held[key] = d
	return nil
}

// answerLate replies to requests that reached a delivery after it ended.
func (l *pushed) answerLate(key string, d *delivery) {
	select {
	case t := <-d.takeCh:
		l.s.op(func() { l.emit(readFailed(t, errNotHeld(key))) })
		l.s.end()
	default:
	}
	select {
	case <-d.settleCh:
		l.s.op(func() { l.emit(settled(l.name, key, errNotHeld(key))) })
		l.s.end()
	default:
	}
}

func (l *pushed) fitsInline(size int64) bool {
	if size < 0 {
		return false // the size is unknown
	}
	limit := l.inlineMax.Load()
	return limit > 0 && size <= limit
}

// readInline reads the content to send with the offer. If the read fails, the item is offered
// without content, and a later Take gets the error.
func (l *pushed) readInline(ctx context.Context, key string, d *delivery) *adapterpb.Content {
	limit := l.inlineMax.Load()
	ctx, cancel := l.s.withSession(ctx)
	defer cancel()
	d.opened = true
	it := d.item.Item
	request := readRequest{key: key, size: it.Size, sizeIs: it.SizeIs, pushed: true, dropped: it.Dropped, inlineMax: limit, max: limit}
	c, err := l.read(ctx, request, d.item.Open)
	if errors.Is(err, errContentTooLarge) {
		// The broker will redeliver the item, and with inlineMax at 0 it will go through the spool.
		l.inlineMax.Store(0)
		l.log.Warn("item content exceeds its declared size; no longer sending content inline with offers", "key", key)
	}
	d.failed = err
	return c
}

// readOffered answers the runtime's read request. A pushed item can be opened only once.
func (l *pushed) readOffered(ctx context.Context, t *adapterpb.Take, d *delivery) {
	defer l.s.end() // begun in take
	switch {
	case d.failed != nil:
		l.emit(readFailed(t, d.failed))
		return
	case d.opened:
		l.emit(readFailed(t, errReadOnce))
		return
	}
	d.opened = true
	ctx, cancel := l.s.withSession(ctx)
	defer cancel()
	request := newReadRequest(t, d.item.Item)
	request.pushed = true
	c, err := l.read(ctx, request, d.item.Open)
	if err != nil {
		l.emit(readFailed(t, err))
		return
	}
	l.emit(contentRead(c))
}

// callSettle passes the verdict to the source. It does not retry: if the connection fails, the
// broker reclaims and redelivers the item.
func (l *pushed) callSettle(ctx context.Context, item Delivery, v Verdict) (Verdict, error) {
	ctx, cancel := l.s.withSession(ctx)
	defer cancel()
	err := l.call(ctx, "settle", settleTimeout, func(ctx context.Context) error { return item.Settle(ctx, v) })
	if err != nil {
		return 0, err
	}
	return v, nil
}
