package natsjs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// pullHeartbeat is the broker's heartbeat interval for a pending pull request. The request
	// is reissued after two missed heartbeats.
	pullHeartbeat = 2 * time.Second
	// pullExpiry is how long the broker keeps an unfilled request. The consumer is verified
	// between requests.
	pullExpiry = 6 * time.Second
	// pullCheck is the interval between health checks of the pending requests.
	pullCheck = time.Second
	// pullPause is the delay before retrying a failed request.
	pullPause = 250 * time.Millisecond

	// maxRequested limits the bytes requested at one time. The broker disconnects a client for
	// which it has to buffer too much (64 MiB by default).
	maxRequested = 32 << 20
	// maxHeld limits the bytes of messages in memory, including requested ones. A single message
	// is always allowed, whatever its size.
	maxHeld = 64 << 20
	// frameBytes is an upper bound on a message's subject and reply subject, which the broker
	// counts toward its size.
	frameBytes = 16 << 10
)

// puller fetches as many messages as there is room for. It implements pull requests (NATS
// ADR-13) itself, because nats.go's consumers hold messages in buffers where they get no
// heartbeats and cannot be requeued.
//
// Each request has a message limit and a byte limit. The broker ends the request at the first
// message that does not fit.
type puller struct {
	ses     *session
	subject string // subject for pull requests
	// largest is the maximum possible message size.
	largest int
	// extra is added to the session's prefetch.
	extra atomic.Int64
	// take is called for every message, in stream order, and must not block. It must arrange for
	// release to be called when the message is no longer held.
	take func(m *nats.Msg)

	// takeMu is held while a message is taken, so that none is taken after stop.
	takeMu sync.Mutex

	// deliveries counts messages that were taken and not yet released. None are added after stop.
	deliveries sync.WaitGroup
	// wakeCh signals that there may be work to do.
	wakeCh chan struct{}

	mu        sync.Mutex
	inbox     *inbox
	all       []*inbox // inboxes not yet closed
	held      int
	heldBytes int
	// requests are the pending requests, which the broker serves in order. asked and askedBytes
	// are their total unfilled amounts.
	requests          []request
	asked, askedBytes int
	// full means that the next message will not fit until a held one is released.
	full       bool
	released   bool      // a message was released after the latest request got its limits
	over       bool      // no more messages are accepted
	heard      time.Time // last time the broker responded to a request
	waiting    time.Time // when a request was last issued while none was pending
	requestErr error     // error that the broker reported for a request
}

// request is the unfilled part of a pull request.
type request struct{ n, bytes int }

// inbox receives the replies to pull requests. It is replaced after an error, so that late
// replies to abandoned requests are not counted against new ones.
type inbox struct {
	sub      *nats.Subscription
	closedCh chan struct{} // closed after the last message was taken
}

func newPuller(ses *session, take func(m *nats.Msg)) *puller {
	largest := int(ses.c.nc.MaxPayload())
	if n := int(ses.maxMsgSize); n > 0 {
		largest = min(largest, n)
	}
	return &puller{
		ses: ses, take: take, largest: max(1, largest) + frameBytes,
		subject: "$JS.API.CONSUMER.MSG.NEXT." + ses.cfg.Stream + "." + ses.cfg.Consumer,
		wakeCh:  make(chan struct{}, 1),
	}
}

// run issues pull requests until ctx is done, in which case it returns nil, or until the session
// fails. It rides out reconnects and, for up to one timeout, a restarted broker that is not
// serving its streams yet.
func (p *puller) run(ctx context.Context) error {
	look := time.NewTicker(pullCheck)
	defer look.Stop()
	var since time.Time // when the current run of errors began
	for {
		err := p.step(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil:
			if p.recoveredSince(since) {
				since = time.Time{}
			}
		case isConsumerGone(err):
			p.ses.expire()
			return sdk.Disconnected(p.errorf("%w", err))
		case !isTransient(err):
			return p.errorf("%w", err)
		case since.IsZero():
			since = time.Now()
		case time.Since(since) > p.ses.cfg.Timeout:
			return sdk.Disconnected(p.errorf("%w", err))
		}
		if err != nil {
			p.ses.env.Log.Debug("retrying pull request", "reason", err)
			p.abandon()
			p.ses.reclaimer.wake()
			pause(ctx, pullPause)
			continue
		}
		select {
		case <-p.wakeCh:
		case <-look.C:
		case <-ctx.Done():
		case <-p.ses.over.Done():
			return sdk.Disconnected(p.errorf("%w", errRecreated))
		}
	}
}

func (p *puller) errorf(format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	return fmt.Errorf("pull from consumer %q of stream %q: %w", p.ses.cfg.Consumer, p.ses.cfg.Stream, p.ses.c.explain(err))
}

// step requests messages if there is room. It returns any error from earlier requests.
func (p *puller) step(ctx context.Context) error {
	if err := p.ses.c.waitConnected(ctx); err != nil {
		return err
	}
	n, bytes, err := p.room()
	if n == 0 || err != nil {
		return err
	}
	// Verify early, so that acknowledgments do not have to.
	if err := p.ses.verifySince(ctx, verifyEvery/2); err != nil {
		return err
	}
	return p.pull(n, bytes)
}

// room returns how many messages and bytes to request now.
func (p *puller) room() (n, bytes int, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.requestErr; err != nil {
		p.requestErr = nil
		return 0, 0, err
	}
	switch {
	case p.inbox != nil && p.inbox.sub.IsValid() && p.ses.c.generation() == p.ses.generation.Load():
	case p.inbox == nil:
	default:
		return 0, 0, errLost
	}
	if p.asked > 0 && min(time.Since(p.heard), time.Since(p.waiting)) > 2*pullHeartbeat+pullCheck {
		return 0, 0, jetstream.ErrNoHeartbeat
	}
	n, bytes = p.roomLocked()
	if n > 0 {
		p.released = false
	}
	return n, bytes, nil
}

// roomLocked computes the limits for the next request. A request costs the broker as much as a
// message, so it is only issued when none is pending or a quarter of the capacity is free. A
// single message is always allowed, whatever its size.
func (p *puller) roomLocked() (n, bytes int) {
	n, bytes = p.limit()-p.held-p.asked, min(maxRequested, maxHeld-p.heldBytes)-p.askedBytes
	if p.held == 0 && p.asked == 0 {
		n, bytes = max(n, 1), max(bytes, p.largest)
	}
	few := p.asked > 0 && (n < max(1, p.ses.prefetch/4) || bytes < maxRequested/4)
	if n <= 0 || bytes <= 0 || p.full || few {
		return 0, 0
	}
	if limit := p.ses.maxBatch; limit > 0 {
		n = min(n, limit)
	}
	if limit := p.ses.maxBytes; limit > 0 {
		bytes = min(bytes, limit)
	}
	return n, bytes
}

// limit returns the maximum number of messages to hold.
func (p *puller) limit() int { return p.ses.prefetch + int(p.extra.Load()) }

// isFull reports whether a limit of the puller or the consumer's max_ack_pending holds back the next message.
func (p *puller) isFull() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.full || p.held >= p.limit() || p.heldBytes >= maxHeld || p.ses.saturated.Load()
}

func (p *puller) pendingRequests() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.requests)
}

// dueLocked reports whether it is time for another request.
func (p *puller) dueLocked() bool {
	n, _ := p.roomLocked()
	return n > 0
}

// pull publishes a pull request.
func (p *puller) pull(n, bytes int) error {
	in, err := p.open()
	if err != nil {
		return err
	}
	expires := pullExpiry
	if p.ses.maxExpires > 0 {
		expires = min(expires, p.ses.maxExpires)
	}
	body, err := json.Marshal(struct {
		Expires   time.Duration `json:"expires"`
		Batch     int           `json:"batch"`
		MaxBytes  int           `json:"max_bytes"`
		Heartbeat time.Duration `json:"idle_heartbeat"`
	}{expires, n, bytes, min(pullHeartbeat, expires/3)})
	if err != nil {
		return err
	}
	p.mu.Lock()
	if p.asked == 0 {
		p.waiting = time.Now()
	}
	p.requests = append(p.requests, request{n, bytes})
	p.asked, p.askedBytes = p.asked+n, p.askedBytes+bytes
	p.mu.Unlock()
	return p.ses.c.nc.PublishRequest(p.subject, in.sub.Subject, body)
}

// open returns the current inbox, subscribing to a new one if necessary.
func (p *puller) open() (*inbox, error) {
	p.mu.Lock()
	in := p.inbox
	p.mu.Unlock()
	if in != nil {
		return in, nil
	}
	in = &inbox{closedCh: make(chan struct{})}
	p.ses.generation.Store(p.ses.c.generation())
	sub, err := p.ses.c.nc.Subscribe(p.ses.c.nc.NewInbox(), func(m *nats.Msg) { p.receive(in, m) })
	if err != nil {
		return nil, err
	}
	sub.SetClosedHandler(func(string) { close(in.closedCh) })
	if err := sub.SetPendingLimits(-1, -1); err != nil { // the requests limit what is pending
		return nil, err
	}
	p.mu.Lock()
	in.sub = sub
	p.inbox, p.all = in, append(p.all, in)
	p.mu.Unlock()
	return in, nil
}

// receive handles a message or a status reply.
func (p *puller) receive(in *inbox, m *nats.Msg) {
	status := m.Header.Get("Status")
	if m.Reply == "" && status != "" {
		p.handleStatus(in, m, status)
		return
	}
	p.takeMu.Lock()
	defer p.takeMu.Unlock()
	p.mu.Lock()
	if p.over { // arrived after stop gave up waiting; the broker will redeliver it
		p.mu.Unlock()
		return
	}
	p.deliveries.Add(1)
	p.heard = time.Now()
	if in == p.inbox {
		p.arrivedLocked(m.Size())
	}
	p.held++
	p.heldBytes += m.Size()
	due := p.dueLocked()
	p.mu.Unlock()
	if due {
		notify(p.wakeCh)
	}
	p.take(m)
}

// release makes room for another message.
func (p *puller) release(m *nats.Msg) {
	p.mu.Lock()
	p.held--
	p.heldBytes -= m.Size()
	p.full = false
	p.released = true
	due := p.dueLocked()
	p.mu.Unlock()
	if due {
		notify(p.wakeCh)
	}
	p.deliveries.Done()
}

// arrivedLocked counts a message against the oldest request. Once that request is filled, it is
// removed, which frees its unused bytes.
func (p *puller) arrivedLocked(size int) {
	if len(p.requests) == 0 {
		return
	}
	first := &p.requests[0]
	size = min(size, first.bytes)
	first.n, first.bytes = first.n-1, first.bytes-size
	p.asked, p.askedBytes = p.asked-1, p.askedBytes-size
	if first.n == 0 {
		p.endedLocked()
	}
}

// endedLocked removes the oldest request, which the broker has finished.
func (p *puller) endedLocked() {
	if len(p.requests) == 0 {
		return
	}
	first := p.requests[0]
	p.requests = p.requests[1:]
	p.asked, p.askedBytes = p.asked-first.n, p.askedBytes-first.bytes
}

// Status descriptions for requests with a byte limit (NATS ADR-13): the next message exceeds the
// remaining bytes, or the last message has been sent.
const (
	tooLargeText  = "exceeds maxbytes"
	completedText = "batch completed"
)

// handleStatus handles a heartbeat or the end of a request.
func (p *puller) handleStatus(in *inbox, m *nats.Msg, status string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if in != p.inbox {
		return
	}
	description := m.Header.Get("Description")
	switch said := strings.ToLower(description); {
	case status == "100", strings.Contains(said, completedText): // heartbeat, or the request was filled
		p.heard = time.Now()
		return
	case status == "404", status == "408": // the request expired
		p.heard = time.Now()
	case p.held > 0 && strings.Contains(said, tooLargeText):
		p.heard = time.Now()
		p.full = !p.released // a release may have overtaken this reply
	default:
		p.requestErr = statusError(status, description)
	}
	p.endedLocked()
	notify(p.wakeCh)
}

// leaderChanged ends the pending requests, which the consumer's new leader does not serve.
func (p *puller) leaderChanged() {
	p.ses.invalidate()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.asked > 0 && p.requestErr == nil {
		p.requestErr = jetstream.ErrConsumerLeadershipChanged
		notify(p.wakeCh)
	}
}

// statusError returns the error for a status that ends a request early.
func statusError(status, description string) error {
	text := strings.ToLower(description)
	for part, err := range map[string]error{
		"consumer deleted":  jetstream.ErrConsumerDeleted,
		"leadership change": jetstream.ErrConsumerLeadershipChanged,
		"server shutdown":   jetstream.ErrServerShutdown,
	} {
		if strings.Contains(text, part) {
			return err
		}
	}
	if strings.Contains(text, tooLargeText) {
		return fmt.Errorf("%w: the next message is larger than the consumer allows; raise the consumer's max_bytes", errRefused)
	}
	if status == "503" {
		return nats.ErrNoResponders
	}
	return fmt.Errorf("%w: %s %s", errRefused, status, description)
}

// errRefused means that the broker temporarily rejects pull requests, for example because the
// consumer has too many waiting.
var errRefused = errors.New("broker rejected the pull request")

// recoveredSince reports whether the broker has served a request since then, or need not.
func (p *puller) recoveredSince(then time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.requestErr == nil && (p.heard.After(then) || p.asked == 0 && p.held > 0)
}

// abandon drops the pending requests. Messages in transit still arrive, and new requests use a
// new inbox.
func (p *puller) abandon() {
	p.ses.invalidate() // the consumer may be gone, or the broker may have just started
	p.mu.Lock()
	in := p.inbox
	p.inbox, p.requests, p.asked, p.askedBytes, p.full, p.requestErr = nil, nil, 0, 0, false, nil
	open := p.all[:0]
	for _, one := range p.all {
		select {
		case <-one.closedCh:
		default:
			open = append(open, one)
		}
	}
	p.all = open
	p.mu.Unlock()
	if in != nil && (!p.ses.c.connected() || in.sub.Drain() != nil) {
		_ = in.sub.Unsubscribe() // nothing is in transit without a connection
	}
}

// stop abandons the pending requests and waits up to closeTimeout for messages in transit.
func (p *puller) stop() {
	p.abandon()
	p.mu.Lock()
	all := p.all
	p.mu.Unlock()
	limit, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	for _, in := range all {
		select {
		case <-in.closedCh:
		case <-limit.Done():
		}
	}
	p.takeMu.Lock()
	defer p.takeMu.Unlock()
	p.mu.Lock()
	p.over = true
	p.mu.Unlock()
}

func notify(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}
