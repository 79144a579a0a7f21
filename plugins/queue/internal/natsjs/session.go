package natsjs

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// session is one connection's view of the consumer.
type session struct {
	cfg *Config
	env sdk.Env
	c   *conn
	// created is the consumer's creation time, which detects a recreated consumer.
	created time.Time
	// rewound is that time by this node's clock. It is zero for an embedded queue, whose consumers
	// Fairlead recreates itself.
	rewound time.Time
	// lastRestored is the sequence number of the last message that came from a backup, or 0.
	lastRestored uint64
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
	// paused is the state that reportPause last reported. It is shared with the broker.
	paused *atomic.Bool
	// saturated means that the consumer was at max_ack_pending when it was last verified. All of its
	// clients share that limit.
	saturated atomic.Bool

	reclaimer reclaimer

	beats heartbeats
	dedup *deduper // shared with the broker

	mu         sync.Mutex
	verified   time.Time // when the consumer's identity was last verified
	reconnects uint64    // the connection's generation at that time

	// over is canceled by expire, when the consumer is gone or the receiver is closed. After
	// that, none of the session's messages may be acknowledged.
	over   context.Context
	expire context.CancelFunc
}

// open finds or creates the consumer. The session holds at most prefetch messages.
func (b *Broker) open(ctx context.Context, c *conn, prefetch int) (*session, error) {
	before := c.generation()
	stream, err := findStream(ctx, c, b.cfg)
	if err != nil {
		return nil, streamError(b.cfg.Stream, err)
	}
	if err := b.checkSuspension(ctx, stream.CachedInfo()); err != nil {
		return nil, err
	}
	asked := time.Now()
	consumer, err := b.openConsumer(ctx, c, stream)
	if err != nil {
		return nil, fmt.Errorf("consumer %q of stream %q: %w", b.cfg.Consumer, b.cfg.Stream, err)
	}
	b.MonitorLosses()
	b.streamSeen = stream.CachedInfo().Created
	info := consumer.CachedInfo()
	ses := &session{cfg: b.cfg, env: b.env, c: c, dedup: b.dedup, paused: &b.paused, created: info.Created, ackWait: info.Config.AckWait}
	for _, wait := range info.Config.BackOff { // backoff overrides ack_wait
		ses.ackWait = min(ses.ackWait, wait)
	}
	ses.verified, ses.reconnects = time.Now(), before
	ses.over, ses.expire = context.WithCancel(context.Background())
	ses.prefetch = prefetch
	if !b.cfg.Embedded && !info.TimeStamp.IsZero() {
		age := info.TimeStamp.Sub(info.Created)
		ses.rewound = asked.Add(-age) // errs early, so that no message of this consumer counts as replayed
	}
	ses.lastRestored = queuestore.LastRestored(stream.CachedInfo().Config)
	ses.reclaimer.begin(info, b.cfg.Embedded || b.isSoleReader(info.Config)) // the node may list its readers late
	ses.maxMsgSize = stream.CachedInfo().Config.MaxMsgSize
	ses.maxBatch, ses.maxExpires = info.Config.MaxRequestBatch, info.Config.MaxRequestExpires
	ses.maxBytes = info.Config.MaxRequestMaxBytes
	ses.reportPause(info)
	return ses, nil
}

// reportPause shows in the status whether the consumer is paused. The broker keeps answering pull
// requests with heartbeats, so the location would look idle.
func (ses *session) reportPause(info *jetstream.ConsumerInfo) {
	if ses.paused.Swap(info.Paused) == info.Paused {
		return
	}
	var err error
	if until := info.Config.PauseUntil; info.Paused && until != nil {
		err = fmt.Errorf("consumer %q is paused on the broker until %s; to continue now, run `nats consumer resume %s %s`",
			info.Name, until.UTC().Format(time.RFC3339), info.Stream, info.Name)
	}
	ses.env.ReportError(err)
}

// checkSuspension makes sure that a suspended message will not be lost.
func (b *Broker) checkSuspension(ctx context.Context, info *jetstream.StreamInfo) error {
	subject := b.cfg.DeadLetterSubject
	if subject == "" {
		if info.Config.Retention != jetstream.LimitsPolicy {
			return fmt.Errorf("stream %q deletes acknowledged messages (retention %s), so suspended messages would be lost; set dead_letter_subject", b.cfg.Stream, info.Config.Retention)
		}
		return nil
	}
	owner, err := b.Look(ctx, mq.Target{Queue: subject})
	if err != nil {
		return fmt.Errorf("dead_letter_subject: %w", err)
	}
	if owner == b.cfg.Stream && (b.cfg.Subject == "" || subjectCovers(b.cfg.Subject, subject)) {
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
	info, err := ses.consumerInfo(ctx)
	if err != nil {
		return err
	}
	ses.reportPause(info)
	ses.saturated.Store(info.Config.MaxAckPending > 0 && info.NumAckPending >= info.Config.MaxAckPending)
	ses.mu.Lock()
	ses.verified, ses.reconnects = began, reconnects
	ses.mu.Unlock()
	return nil
}

// consumerInfo returns the consumer's state. It ends the session if the consumer was recreated.
func (ses *session) consumerInfo(ctx context.Context) (*jetstream.ConsumerInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, ses.cfg.Timeout)
	defer cancel()
	ctx, done := ses.c.whileUp(ctx)
	defer done()
	now, err := ses.c.consumer(ctx, ses.cfg)
	if err != nil {
		return nil, fmt.Errorf("look up consumer: %w", requestError(ctx, err))
	}
	if !now.CachedInfo().Created.Equal(ses.created) {
		ses.expire()
		return nil, errRecreated
	}
	return now.CachedInfo(), nil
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
