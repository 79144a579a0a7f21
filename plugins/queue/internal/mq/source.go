package mq

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/workers"
	"github.com/fairlead-io/fairlead/sdk"
)

// SourceConfig configures a Source.
type SourceConfig struct {
	// DeadLetters is the queue for suspended messages. If empty, they are rejected and the
	// broker's own policy applies.
	DeadLetters string
	// IDHeader names the header that identifies a message, instead of its message ID.
	IDHeader string
	// Most is the maximum number of messages held at a time. Unless Fixed is set, messages that wait
	// for a port or a retry raise it, up to MaxHeld.
	Most  int
	Fixed bool
	// UnlimitedRedelivery means that a reconnect costs the held messages nothing.
	UnlimitedRedelivery bool
	// Cumulative means that an acknowledgment waits for those of all earlier messages. Messages are then
	// offered in order, because later ones could otherwise take every slot and wait there.
	Cumulative bool
	// RetryDelay is the delay before a message is retried.
	RetryDelay time.Duration
	// Timeout limits each connection attempt and each acknowledgment.
	Timeout time.Duration
	// MaxIndexed is the maximum size of the dead-letter index. The default is 100,000.
	MaxIndexed int
}

// errLost is the cancellation cause when the connection drops.
var errLost = errors.New("connection to broker lost; unacknowledged messages will be redelivered")

// Source receives from one queue.
type Source struct {
	cfg    SourceConfig
	env    sdk.Env
	broker Broker

	deadLetterOut *publisher // publishes dead letters
	deadLetters   deadLetterIndex
	// sessions end with their last delivery.
	sessions  sync.WaitGroup
	receiving atomic.Pointer[session] // nil between sessions

	mu     sync.Mutex
	extra  int     // see Widen
	window *window // of the latest session
}

var (
	_ sdk.Recaller = (*Source)(nil)
	_ sdk.Widener  = (*Source)(nil)
	_ sdk.Examiner = (*Source)(nil)
)

// NewSource returns a source that connects when Run is called.
func NewSource(b Broker, cfg SourceConfig, env sdk.Env) *Source {
	s := &Source{cfg: cfg, env: env, broker: b}
	s.deadLetterOut = newPublisher(b, Target{Queue: cfg.DeadLetters}, cfg.Timeout)
	s.deadLetters = deadLetterIndex{source: s, token: make(chan struct{}, 1), capacity: cmp.Or(cfg.MaxIndexed, maxIndexed)}
	return s
}

// Close implements sdk.PushedSource.
func (s *Source) Close() error {
	s.sessions.Wait() // the SDK has already waited for all deliveries
	s.deadLetters.close()
	s.deadLetterOut.close()
	return closeBroker(s.broker)
}

// Run receives until ctx is done or the connection is lost. Messages are delivered concurrently,
// or one at a time if the location is ordered. When ctx is done, deliveries in flight continue
// and are acknowledged on the same connection.
func (s *Source) Run(ctx context.Context, deliver sdk.Deliver) error {
	in, err := s.receiver(ctx)
	if err != nil {
		return disconnected(err)
	}
	ses := &session{s: s, in: in, window: s.openWindow(in)}
	ses.leases, _ = in.(LeaseReceiver)
	ses.up, ses.down = context.WithCancelCause(context.WithoutCancel(ctx))
	s.sessions.Go(ses.watch)
	s.receiving.Store(ses)
	err = ses.receive(ctx, deliver)
	s.receiving.Store(nil)
	end := func() {
		ses.deliveries.Wait()
		in.Close()
		ses.down(nil)
	}
	if err != nil && ses.leases == nil {
		ses.down(errLost)
		end() // returns quickly, because the deliveries were just canceled
		return disconnected(err)
	}
	stopping, cancel := context.WithTimeout(ses.up, s.cfg.Timeout)
	defer cancel()
	in.Stop(stopping)
	s.sessions.Go(end)
	return disconnected(err)
}

// receiver connects, and checks that the dead-letter queue exists.
func (s *Source) receiver(ctx context.Context) (Receiver, error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Timeout)
	defer cancel()
	if _, checks := s.broker.(Checker); !checks && s.cfg.DeadLetters != "" {
		if _, err := s.broker.Look(ctx, Target{Queue: s.cfg.DeadLetters}); err != nil {
			return nil, fmt.Errorf("dead_letter_queue: %w", err)
		}
	}
	limit := s.cfg.Most
	if s.env.Ordered {
		limit = 1
	}
	return s.broker.Receive(ctx, limit, s.env.Ordered)
}

// session holds the state of one connection.
type session struct {
	s      *Source
	in     Receiver
	window *window
	// leases is in, or nil if it is not a LeaseReceiver.
	leases LeaseReceiver
	// up is canceled when the connection is lost.
	up         context.Context
	down       context.CancelCauseFunc
	deliveries sync.WaitGroup
}

// watch follows the receiver's state until the session ends.
func (ses *session) watch() {
	ticker := time.NewTicker(fullCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			ses.s.reportFull(ses.window)
		case <-ses.in.Lost():
			ses.down(errLost)
			return
		case <-ses.up.Done():
			return
		}
	}
}

// finish ends a message's delivery.
func (ses *session) finish(m *Message) {
	ses.window.remove(m)
	ses.deliveries.Done()
}

// receive delivers messages until the receiver fails. It returns nil when ctx is done.
func (ses *session) receive(ctx context.Context, deliver sdk.Deliver) error {
	pool := workers.New()
	working, stop := context.WithCancel(ctx)
	defer stop()
	for {
		m, err := ses.in.Next(ctx)
		switch {
		case ctx.Err() != nil:
			if m != nil {
				ses.in.Return(m)
			}
			return nil
		case err != nil:
			return err
		}
		d := ses.delivery(m)
		ses.deliveries.Add(1)
		ses.window.add(m)
		if d.start(ctx) {
			continue
		}
		nextCh := make(chan struct{})
		allowNext := sync.OnceFunc(func() { close(nextCh) })
		offersInOrder := ses.s.cfg.Cumulative || d.item.Record != "" // the next message may be a newer version
		if offersInOrder && !ses.s.env.Ordered {
			d.offered = allowNext
		}
		job := func() {
			defer ses.finish(m)
			defer allowNext()
			d.run(ctx, deliver)
		}
		if !pool.Take(job) {
			go pool.Work(working, job)
		}
		if !offersInOrder && !ses.s.env.Ordered {
			continue
		}
		select {
		case <-nextCh:
		case <-ctx.Done():
		}
	}
}

// Examine implements sdk.Examiner.
func (s *Source) Examine(ctx context.Context, x *sdk.Examination) error {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Timeout)
	defer cancel()
	if c, ok := s.broker.(Checker); ok {
		return c.ExamineSource(ctx, x)
	}
	found, err := s.broker.Look(ctx, Target{})
	if d, ok := s.broker.(DryRunner); ok && err == nil {
		err = d.DryRunReceive(ctx, s.env.Ordered)
	}
	if err != nil {
		return err
	}
	x.Step("queue", found)
	if _, keeps := s.broker.(Store); keeps && s.cfg.DeadLetters == "" {
		return nil
	}
	if s.cfg.DeadLetters == "" {
		x.Warn("without dead_letter_queue, suspended messages are rejected, and are lost unless the broker dead-letters them")
		return nil
	}
	if found, err = s.broker.Look(ctx, Target{Queue: s.cfg.DeadLetters}); err != nil {
		return fmt.Errorf("dead_letter_queue: %w", err)
	}
	x.Step("dead letters", found)
	if d, ok := s.broker.(DryRunner); ok {
		if err := d.DryRunSend(ctx, Target{Queue: s.cfg.DeadLetters}); err != nil {
			x.Warn("messages cannot be suspended: %v", err)
		}
	}
	return nil
}
