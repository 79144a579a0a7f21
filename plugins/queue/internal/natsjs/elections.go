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
)

const (
	// electionLimit is how long a publish or an acknowledgment is repeated. It covers the slowest
	// election, and is far shorter than embeddedWindow.
	electionLimit = 12 * time.Second
	// electionPause is the delay before a request is repeated.
	electionPause = 100 * time.Millisecond
	// A leader announces itself before it accepts requests. So unanswered requests are interrupted
	// several times, at intervals that double from firstInterrupt to lastInterrupt.
	firstInterrupt = 100 * time.Millisecond
	lastInterrupt  = 1600 * time.Millisecond
	// queryStep is the timeout for the first attempt of a query. Each attempt gets a quarter more.
	queryStep = 500 * time.Millisecond
)

// errLeaderChanged interrupts a request that a former leader may have dropped.
var errLeaderChanged = errors.New("the queue is electing a leader")

// elections lets an endpoint continue as soon as its embedded queue has a new leader. The local
// server stays connected when the leader fails, so requests would wait for their full timeout.
type elections struct {
	puller atomic.Pointer[puller] // of the latest receiver

	mu sync.Mutex
	// round is canceled to interrupt the requests that started in it.
	round    context.Context
	endRound context.CancelFunc
}

// watchElections follows the leaders of the endpoint's queue until the connection is closed.
func (c *conn) watchElections(cfg *Config) error {
	const (
		streamElected   = "$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED."
		consumerElected = "$JS.EVENT.ADVISORY.CONSUMER.LEADER_ELECTED."
	)
	e, electedCh := &elections{}, make(chan struct{}, 1)
	e.nextRound()
	subjects, consumer := []string{streamElected + cfg.Stream}, consumerElected+cfg.Stream+"."+cfg.Consumer
	if cfg.Consumer != "" {
		subjects = append(subjects, streamElected+cfg.Stream+deadSuffix, consumer)
	}
	for _, subject := range subjects {
		if _, err := c.nc.Subscribe(subject, func(*nats.Msg) {
			if p := e.puller.Load(); p != nil && subject == consumer {
				p.leaderChanged()
			}
			notify(electedCh)
		}); err != nil {
			return err
		}
	}
	c.elections = e
	go c.interruptRequests(electedCh, cfg.Timeout)
	return nil
}

// interruptRequests interrupts unanswered requests after each election, until the connection is
// closed. timeout is that of asynchronous requests.
func (c *conn) interruptRequests(electedCh <-chan struct{}, timeout time.Duration) {
	for {
		select {
		case <-electedCh:
		case <-c.closedCh:
			return
		}
		for wait := firstInterrupt; wait <= lastInterrupt; {
			interrupt, latest := c.elections.nextRound(), time.Now().Add(timeout)
			select {
			case <-time.After(wait):
				wait *= 2
			case <-electedCh:
				wait = firstInterrupt
			case <-c.closedCh:
				return
			}
			interrupt()
			c.mux.Load().failAsync(errLeaderChanged, func(r pendingRequest) bool { return !r.started.Add(r.limit).After(latest) })
		}
	}
}

// nextRound returns a function that interrupts the requests that have started so far.
func (e *elections) nextRound() (interrupt context.CancelFunc) {
	e.mu.Lock()
	defer e.mu.Unlock()
	interrupt = e.endRound
	e.round, e.endRound = context.WithCancel(context.Background())
	return interrupt
}

// attempt makes one request, and returns errLeaderChanged if an election interrupts it.
func (e *elections) attempt(ctx context.Context, request func(context.Context) error) error {
	e.mu.Lock()
	round := e.round
	e.mu.Unlock()
	interruptible, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(round, cancel)()
	err := request(interruptible)
	if errors.Is(err, context.Canceled) && ctx.Err() == nil && round.Err() != nil {
		return errLeaderChanged
	}
	return err
}

// retry repeats an idempotent request while its leader changes. If e is nil, it makes one attempt.
func (e *elections) retry(ctx context.Context, request func(context.Context) error) error {
	if e == nil {
		return request(ctx)
	}
	for began := time.Now(); ; {
		err := e.attempt(ctx, request)
		if !e.canRetry(err, began) {
			return err
		}
		if pause(ctx, electionPause); ctx.Err() != nil {
			return fmt.Errorf("%v: %w", err, ctx.Err())
		}
	}
}

// canRetry reports whether to repeat a request that was first sent at began. e may be nil.
func (e *elections) canRetry(err error, began time.Time) bool {
	return e != nil && isLeaderless(err) && time.Since(began) < electionLimit
}

// isLeaderless reports whether err can be the result of an election.
func isLeaderless(err error) bool {
	if err == nil {
		return false
	}
	if api, ok := errors.AsType[*jetstream.APIError](err); ok && api != nil {
		return api.ErrorCode == codeUnavailable || api.ErrorCode == codeStillReplicating
	}
	return errors.Is(err, errLeaderChanged) || errors.Is(err, nats.ErrNoResponders) || errors.Is(err, jetstream.ErrNoStreamResponse)
}

// query makes a read-only request. On the embedded queue server, it repeats the request until a
// leader answers or ctx is done. Attempts also time out, because the election of the cluster's own
// leader is not announced to adapters.
func query[T any](ctx context.Context, c *conn, request func(context.Context) (T, error)) (result T, err error) {
	if c.elections == nil {
		return request(ctx)
	}
	for limit := queryStep; ; {
		err = c.elections.attempt(ctx, func(ctx context.Context) (err error) {
			ctx, cancel := context.WithTimeout(ctx, limit)
			defer cancel()
			result, err = request(ctx)
			return err
		})
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			limit += limit / 4
		case isLeaderless(err):
			pause(ctx, electionPause)
		default:
			return result, err
		}
		if ctx.Err() != nil {
			return result, fmt.Errorf("no answer from the queue's leader: %w", ctx.Err())
		}
	}
}

// stream looks up a stream.
func (c *conn) stream(ctx context.Context, name string) (jetstream.Stream, error) {
	return query(ctx, c, func(ctx context.Context) (jetstream.Stream, error) {
		stream, err := c.js.Stream(ctx, name)
		if err != nil {
			return nil, err
		}
		return stream, checkLeader(stream.CachedInfo())
	})
}

// checkLeader rejects the answer that a replica gives while its stream has no leader. The replica
// may lag, and the stream accepts no messages.
func checkLeader(info *jetstream.StreamInfo) error {
	replicated := info.Cluster != nil && info.Config.Replicas > 1
	if replicated && info.Cluster.Leader == "" {
		return errLeaderChanged
	}
	return nil
}

// consumer looks up the endpoint's consumer.
func (c *conn) consumer(ctx context.Context, cfg *Config) (jetstream.Consumer, error) {
	return query(ctx, c, func(ctx context.Context) (jetstream.Consumer, error) {
		return c.js.Consumer(ctx, cfg.Stream, cfg.Consumer)
	})
}
