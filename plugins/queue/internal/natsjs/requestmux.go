package natsjs

import (
	"context"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// requestMux multiplexes concurrent requests over one reply subscription. It is much cheaper
// than the nats.go request API, which would need extra contexts to cancel each request when the
// connection drops. The endpoint's max_in_flight limits the number of pending requests.
type requestMux struct {
	nc       *nats.Conn
	prefix   string // prefix of the reply subjects
	progress mq.Progress

	mu      sync.Mutex
	last    uint64
	waiting map[string]pendingRequest // keyed by reply subject
	queue   []*nats.Msg               // requests not yet published; see publishQueued
	timer   *time.Timer               // runs expireOverdue; nil if not scheduled
}

// pendingRequest is a request in flight. done is called once and must not block.
type pendingRequest struct {
	done func(*nats.Msg, error)
	// These are zero for synchronous requests, which handle their own timeout.
	started time.Time
	limit   time.Duration
}

// newRequestMux subscribes to replies for the lifetime of the connection.
func newRequestMux(nc *nats.Conn) (*requestMux, error) {
	a := &requestMux{nc: nc, prefix: nc.NewInbox() + ".", waiting: map[string]pendingRequest{}}
	sub, err := nc.Subscribe(a.prefix+"*", a.onReply)
	if err != nil {
		return nil, err
	}
	return a, sub.SetPendingLimits(-1, -1) // each request gets only one reply
}

func (a *requestMux) onReply(m *nats.Msg) {
	if len(m.Data) == 0 && strings.HasPrefix(m.Header.Get("Status"), "503") {
		a.complete(m.Subject, nil, nats.ErrNoResponders)
		return
	}
	a.complete(m.Subject, m, nil)
}

// complete finishes a request, if it is still pending.
func (a *requestMux) complete(reply string, answer *nats.Msg, err error) {
	a.mu.Lock()
	r, ok := a.waiting[reply]
	delete(a.waiting, reply)
	a.mu.Unlock()
	if r.limit > 0 && err == nil {
		a.progress.Confirmed(r.started, r.limit)
	}
	if ok {
		r.done(answer, err)
	}
}

func (a *requestMux) registerLocked(m *nats.Msg, r pendingRequest) {
	a.last++
	m.Reply = a.prefix + strconv.FormatUint(a.last, 36)
	a.waiting[m.Reply] = r
}

// start sends a request asynchronously. done may be called from any goroutine and must not
// block. It receives the reply, context.DeadlineExceeded after limit without progress, or errLost
// if the connection drops.
func (a *requestMux) start(m *nats.Msg, limit time.Duration, done func(*nats.Msg, error)) {
	a.mu.Lock()
	a.registerLocked(m, pendingRequest{done, time.Now(), limit})
	if a.timer == nil {
		a.timer = time.AfterFunc(overdueEvery, a.expireOverdue)
	}
	a.mu.Unlock()
	if err := a.nc.PublishMsg(m); err != nil {
		a.complete(m.Reply, nil, err)
	}
}

// overdueEvery is the interval between checks for expired requests.
const overdueEvery = time.Second

// expireOverdue fails expired asynchronous requests, and reschedules itself while any remain.
func (a *requestMux) expireOverdue() {
	now := time.Now()
	a.failAsync(context.DeadlineExceeded, func(r pendingRequest) bool { return now.Sub(a.progress.Since(r.started)) >= r.limit })
	a.mu.Lock()
	defer a.mu.Unlock()
	a.timer = nil
	for _, r := range a.waiting { // includes requests started since the check above
		if !r.started.IsZero() {
			a.timer = time.AfterFunc(overdueEvery, a.expireOverdue)
			return
		}
	}
}

// lost fails all asynchronous requests after the connection has dropped.
func (a *requestMux) lost() { a.failAsync(errLost, func(pendingRequest) bool { return true }) }

// failAsync fails the asynchronous requests for which matches returns true.
func (a *requestMux) failAsync(err error, matches func(pendingRequest) bool) {
	a.mu.Lock()
	var ended []pendingRequest
	for reply, r := range a.waiting {
		if !r.started.IsZero() && matches(r) {
			delete(a.waiting, reply)
			ended = append(ended, r)
		}
	}
	a.mu.Unlock()
	for _, r := range ended {
		r.done(nil, err)
	}
}

// request sends a request and waits for the reply or for ctx to be done. It returns errLost if
// up, the connection's context, is done first.
func (a *requestMux) request(ctx, up context.Context, m *nats.Msg) (*nats.Msg, error) {
	type result struct {
		answer *nats.Msg
		err    error
	}
	ch := make(chan result, 1)
	a.mu.Lock()
	a.registerLocked(m, pendingRequest{done: func(answer *nats.Msg, err error) { ch <- result{answer, err} }})
	a.queue = append(a.queue, m)
	first := len(a.queue) == 1
	a.mu.Unlock()
	if first {
		a.publishQueued()
	}
	select {
	case r := <-ch:
		return r.answer, r.err
	case <-ctx.Done():
		a.forget(m.Reply)
		return nil, ctx.Err()
	case <-up.Done():
		a.forget(m.Reply)
		return nil, errLost
	}
}

// yields is how many times publishQueued yields to other goroutines before it publishes.
const yields = 2

// publishQueued publishes the queued requests together. Requests arrive in bursts, because one
// frame from the runtime releases many goroutines. nats.go flushes whenever a publisher blocks,
// and the write costs both sides more than the message itself. So the first goroutine of a burst
// lets the others enqueue their requests, then publishes them all.
func (a *requestMux) publishQueued() {
	for range yields {
		runtime.Gosched()
	}
	a.mu.Lock()
	all := a.queue
	a.queue = nil
	batch := all[:0]
	for _, m := range all {
		if _, wanted := a.waiting[m.Reply]; wanted {
			batch = append(batch, m)
		}
	}
	a.mu.Unlock()
	for _, m := range batch {
		if err := a.nc.PublishMsg(m); err != nil {
			a.complete(m.Reply, nil, err)
		}
	}
}

func (a *requestMux) forget(reply string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.waiting, reply)
}

// request sends a request that is canceled by ctx or by the loss of the connection.
func (c *conn) request(ctx context.Context, m *nats.Msg) (*nats.Msg, error) {
	return c.mux.Load().request(ctx, c.upContext(), m)
}
