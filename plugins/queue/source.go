package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/workers"
	"github.com/fairlead-io/fairlead/sdk"
)

// source consumes from one durable consumer.
type source struct {
	p    receiveProperties
	env  sdk.Env
	link *link

	deadLetters *deadLetterIndex
	dedup       *deduper

	// sessions end with their last delivery.
	sessions sync.WaitGroup

	// streamSeen is the creation time of the stream on which the consumer was last seen. Only
	// Run uses it.
	streamSeen time.Time
}

var _ sdk.Recaller = (*source)(nil)

// Close implements sdk.PushedSource.
func (s *source) Close() error {
	s.sessions.Wait() // the SDK has already waited for all deliveries
	s.link.close()
	return nil
}

// Run pulls and delivers messages, holding at most prefetch at a time. It returns when ctx is
// done, the connection is closed, or the stream or consumer is unusable. Deliveries in flight
// continue and are acknowledged through this session, which ends after the last one.
func (s *source) Run(ctx context.Context, deliver sdk.Deliver) error {
	ses, err := s.open(ctx)
	if err != nil {
		return err
	}
	running, stop := context.WithCancel(ctx)
	defer stop()
	pool := workers.New()
	work := func(job func()) { // p.deliveries tracks the job
		if !pool.Take(job) {
			go pool.Work(running, job)
		}
	}
	var p *puller
	p = newPuller(ses, func(m *nats.Msg) {
		ses.take(ctx, m, deliver, work, func() { p.release(m) })
	})
	err = p.run(ctx)
	p.stop()
	s.sessions.Go(func() {
		p.deliveries.Wait()
		ses.expire()
	})
	return err
}

// session is one connection's view of the consumer.
type session struct {
	p        receiveProperties
	env      sdk.Env
	c        *conn
	consumer jetstream.Consumer
	// created is the consumer's creation time, which detects a recreated consumer.
	created time.Time
	// ackWait is the consumer's actual setting, which may differ from the property.
	ackWait time.Duration

	// prefetch is the maximum number of messages held.
	prefetch int
	// maxMsgSize is the stream's limit. maxBatch, maxBytes and maxExpires are the consumer's
	// limits on pull requests. Zero or less means unlimited.
	maxMsgSize int32
	maxBatch   int
	maxBytes   int
	maxExpires time.Duration
	// generation is the connection's generation when the current inbox was opened.
	generation atomic.Uint64

	beats heartbeats
	dedup *deduper // shared with the source

	mu         sync.Mutex
	verified   time.Time // when the consumer's identity was last verified
	reconnects uint64    // the connection's generation at that time

	// over is canceled by expire, when the consumer is gone or Run has returned and the last
	// delivery is done. After that, none of the session's messages may be acknowledged.
	over   context.Context
	expire context.CancelFunc
}

func (s *source) open(ctx context.Context) (*session, error) {
	ctx, cancel := context.WithTimeout(ctx, s.p.Timeout.D())
	defer cancel()
	c, err := s.link.connect(ctx)
	if err != nil {
		return nil, err
	}
	before := c.generation()
	stream, err := findStream(ctx, c, s.p.connection)
	if err != nil {
		return nil, sdk.Disconnected(streamError(s.p.Stream, err))
	}
	if err := s.checkSuspension(ctx, c, stream.CachedInfo()); err != nil {
		return nil, sdk.Disconnected(err)
	}
	consumer, err := s.openConsumer(ctx, stream)
	if err != nil {
		return nil, sdk.Disconnected(fmt.Errorf("consumer %q of stream %q: %w", s.p.Consumer, s.p.Stream, err))
	}
	s.streamSeen = stream.CachedInfo().Created
	info := consumer.CachedInfo()
	ses := &session{p: s.p, env: s.env, c: c, dedup: s.dedup, consumer: consumer, created: info.Created, ackWait: info.Config.AckWait}
	for _, wait := range info.Config.BackOff { // backoff overrides ack_wait
		ses.ackWait = min(ses.ackWait, wait)
	}
	ses.verified, ses.reconnects = time.Now(), before
	ses.over, ses.expire = context.WithCancel(context.Background())
	ses.prefetch = s.prefetch()
	ses.maxMsgSize = stream.CachedInfo().Config.MaxMsgSize
	ses.maxBatch, ses.maxExpires = info.Config.MaxRequestBatch, info.Config.MaxRequestExpires
	ses.maxBytes = info.Config.MaxRequestMaxBytes
	s.sessions.Go(ses.beat)
	return ses, nil
}

// prefetch returns the maximum number of messages to hold.
func (s *source) prefetch() int {
	if s.p.Prefetch == 0 && s.env.Ordered {
		return 1
	}
	return s.p.maxHeld(s.env)
}

// checkSuspension makes sure that a suspended message will not be lost.
func (s *source) checkSuspension(ctx context.Context, c *conn, info *jetstream.StreamInfo) error {
	subject := s.p.DeadLetterSubject
	if subject == "" {
		if info.Config.Retention != jetstream.LimitsPolicy {
			return fmt.Errorf("stream %q deletes acknowledged messages (retention %s), so suspended messages would be lost; set dead_letter_subject", s.p.Stream, info.Config.Retention)
		}
		return nil
	}
	owner, err := c.js.StreamNameBySubject(ctx, subject)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return fmt.Errorf("no stream includes dead_letter_subject %q; create one", subject)
	}
	if err != nil {
		return fmt.Errorf("find stream for dead_letter_subject %q: %w", subject, err)
	}
	if owner == s.p.Stream && (s.p.Subject == "" || subjectCovers(s.p.Subject, subject)) {
		return fmt.Errorf("dead_letter_subject %q would be read by this location again; use a subject in a different stream", subject)
	}
	return nil
}

// isConsumerGone reports whether err means that the consumer was deleted or replaced.
func isConsumerGone(err error) bool {
	for _, one := range []error{errRecreated, jetstream.ErrConsumerDeleted, jetstream.ErrConsumerNotFound, jetstream.ErrStreamNotFound} {
		if errors.Is(err, one) {
			return true
		}
	}
	return false
}

// isTransient reports whether err is likely to be temporary.
func isTransient(err error) bool {
	for _, one := range []error{
		errLost, errRefused, nats.ErrNoResponders, nats.ErrReconnectBufExceeded, nats.ErrConnectionClosed, nats.ErrDisconnected,
		jetstream.ErrNoHeartbeat, jetstream.ErrServerShutdown, jetstream.ErrConsumerLeadershipChanged,
		jetstream.ErrJetStreamNotEnabled, context.DeadlineExceeded, context.Canceled,
	} {
		if errors.Is(err, one) {
			return true
		}
	}
	return false
}

// verifyEvery is how long a verification of the consumer stays valid, unless the client reconnects.
const verifyEvery = time.Second

// errRecreated means that the session's consumer was replaced.
var errRecreated = errors.New("the consumer was recreated; messages from the old consumer can no longer be acknowledged")

// verify checks that the consumer is still the one the session was opened on. If the stream or
// consumer was recreated, the same sequence number refers to a different message, which an
// acknowledgment would lose.
func (ses *session) verify(ctx context.Context) error { return ses.verifySince(ctx, verifyEvery) }

// isVerified reports whether the consumer was verified within the last age.
func (ses *session) isVerified(age time.Duration) bool {
	reconnects := ses.c.generation()
	ses.mu.Lock()
	defer ses.mu.Unlock()
	return ses.over.Err() == nil && ses.reconnects == reconnects && time.Since(ses.verified) < age
}

// verifySince is like verify, but accepts a verification from within the last age.
func (ses *session) verifySince(ctx context.Context, age time.Duration) error {
	if ses.over.Err() != nil {
		return errRecreated
	}
	if ses.isVerified(age) {
		return nil
	}
	reconnects := ses.c.generation()
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, ses.p.Timeout.D())
	defer cancel()
	ctx, done := ses.c.whileUp(ctx)
	defer done()
	now, err := ses.c.js.Consumer(ctx, ses.p.Stream, ses.p.Consumer)
	if err != nil {
		return fmt.Errorf("look up consumer: %w", requestError(ctx, err))
	}
	if !now.CachedInfo().Created.Equal(ses.created) {
		ses.expire()
		return errRecreated
	}
	ses.mu.Lock()
	ses.verified, ses.reconnects = began, reconnects
	ses.mu.Unlock()
	return nil
}

// invalidate makes the next verify query the broker.
func (ses *session) invalidate() {
	ses.mu.Lock()
	defer ses.mu.Unlock()
	ses.verified = time.Time{}
}

func pause(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
