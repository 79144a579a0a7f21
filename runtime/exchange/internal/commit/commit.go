// Package commit writes the delivery state of one tenure to the ledger. It batches changes and
// retries them until the ledger answers. It does not know what they mean.
package commit

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

// ProposeFunc proposes a command to the ledger's leader and returns the result.
type ProposeFunc func(ctx context.Context, c *pb.Command) error

const (
	// MaxBatch is the maximum number of changes in one ledger entry, and maxProposals the
	// maximum number of concurrent proposals. Entries can be reordered, so an item waits for
	// each change to commit before it requests the next.
	MaxBatch     = 512
	maxProposals = 2
	// maxBatchBytes limits the size of an entry. Suspensions carry errors and properties, and an
	// entry must fit in one message between nodes.
	maxBatchBytes = 1 << 20
	// MaxLaterDelay is the longest that an asynchronous change stays in laterQueue.
	MaxLaterDelay = 50 * time.Millisecond
	// Every ledger entry costs an fsync, however small it is. So while more than batchSiblings
	// deliveries are active, a change waits up to batchDelay for half of them to request their
	// changes too. This works like PostgreSQL's commit_delay and commit_siblings.
	batchDelay    = 20 * time.Millisecond
	batchSiblings = 4
	// ProposeTimeout is the timeout for one proposal, and proposeRetryDelay the delay before the
	// next.
	ProposeTimeout    = 5 * time.Second
	proposeRetryDelay = 50 * time.Millisecond
)

// Committer batches the changes of many items into few ledger entries.
type Committer struct {
	ctx        context.Context // canceling it stops the committer
	tenure     ownership.Tenure
	propose    ProposeFunc
	fenced     func(error) // called when the ledger reports that the tenure has ended
	log        *slog.Logger
	queue      chan request
	laterQueue chan request  // changes that no delivery waits for
	laterAdded chan struct{} // wakes flushRegularly
	gathering  chan struct{} // held by the worker that is building a batch, so that changes are not split between workers
	active     atomic.Int64  // deliveries that will request a change soon
	gathered   atomic.Int64  // changes in the batch that is waiting for more
	fewer      chan struct{} // wakes gather when too few deliveries are left to wait for
	workers    sync.WaitGroup
	// proposing has, for each worker, a channel that is closed when its latest batch is done.
	proposing [maxProposals]atomic.Pointer[chan struct{}]
}

// request is a set of changes that must go into the same ledger entry. done is called with
// the result.
type request struct {
	changes []*pb.FateChange
	records [][]byte // for the journal
	done    func(error)
}

// New starts a committer that runs until ctx is done.
func New(ctx context.Context, t ownership.Tenure, propose ProposeFunc, fenced func(error), log *slog.Logger) *Committer {
	c := &Committer{
		ctx: ctx, tenure: t, propose: propose, fenced: fenced, log: log,
		queue: make(chan request, MaxBatch), laterQueue: make(chan request, MaxBatch),
		laterAdded: make(chan struct{}, 1), gathering: make(chan struct{}, 1), fewer: make(chan struct{}, 1),
	}
	for i := range maxProposals {
		c.workers.Go(func() { c.work(ctx, &c.proposing[i]) })
	}
	c.workers.Go(func() { c.flushRegularly(ctx) })
	return c
}

// Commit returns nil once all changes are committed. It blocks while the ledger is unreachable,
// and fails if the ledger rejects a change or the tenure has ended.
func (c *Committer) Commit(ctx context.Context, changes ...*pb.FateChange) error {
	return c.CommitWith(ctx, nil, changes...)
}

// CommitWith is like Commit, and puts records for the journal into the same entry.
func (c *Committer) CommitWith(ctx context.Context, records [][]byte, changes ...*pb.FateChange) error {
	done := make(chan error, 1)
	select {
	case c.queue <- request{changes, records, func(err error) { done <- err }}:
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Wait blocks until the committer has stopped.
func (c *Committer) Wait() { c.workers.Wait() }

// start queues a commit without waiting for the result, which is passed to p.done. It blocks
// only while the queue is full.
func (c *Committer) start(ctx context.Context, p request) {
	select {
	case c.queue <- p:
	case <-ctx.Done():
	}
}

// Append commits records for the journal that belong to no change, and passes the result to then. It
// blocks only while the queue is full.
func (c *Committer) Append(ctx context.Context, records [][]byte, then func(error)) {
	c.start(ctx, request{records: records, done: then})
}

// CommitLater commits a change with the next batch, or after MaxLaterDelay, and passes the
// result to then. The change is lost if the exchange stops first, so correctness must not depend
// on it.
func (c *Committer) CommitLater(ctx context.Context, change *pb.FateChange, then func(error)) {
	p := request{changes: []*pb.FateChange{change}, done: then}
	select {
	case c.laterQueue <- p:
	default:
		c.start(ctx, p) // laterQueue is full, so commit now
	}
	select {
	case c.laterAdded <- struct{}{}:
	default:
	}
}

// flush blocks until the changes queued by CommitLater are committed or ctx is done.
func (c *Committer) flush(ctx context.Context) {
	for len(c.laterQueue) > 0 && c.Commit(ctx) == nil {
	}
}

// flushRegularly keeps changes from staying in laterQueue for longer than MaxLaterDelay.
func (c *Committer) flushRegularly(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.laterAdded:
			if pause.For(ctx, MaxLaterDelay) {
				c.flush(ctx)
			}
		}
	}
}

// Sync blocks until every change requested so far has a result, ctx is done, or the committer
// stops.
func (c *Committer) Sync(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.ctx, cancel)()
	c.flush(ctx)
	_ = c.Commit(ctx) // empty; once it is done, all earlier requests are in batches
	for i := range c.proposing {
		if done := c.proposing[i].Load(); done != nil {
			select {
			case <-*done:
			case <-ctx.Done():
			}
		}
	}
}

func (c *Committer) work(ctx context.Context, proposing *atomic.Pointer[chan struct{}]) {
	for {
		select {
		case <-ctx.Done():
			return
		case c.gathering <- struct{}{}:
		}
		requests := c.gather(ctx)
		done := make(chan struct{})
		proposing.Store(&done)
		<-c.gathering
		c.commitBatch(ctx, requests)
		close(done)
		if len(requests) == 0 {
			return // ctx has ended
		}
	}
}

// CountActive adjusts the number of active deliveries when some start, end, or pause.
func (c *Committer) CountActive(by int) {
	c.active.Add(int64(by))
	if by >= 0 {
		return
	}
	if n := c.gathered.Load(); n > 0 && int(n) >= c.expected() {
		select {
		case c.fewer <- struct{}{}:
		default:
		}
	}
}

// expected returns the number of changes that are worth waiting for.
func (c *Committer) expected() int {
	if n := int(c.active.Load()); n > batchSiblings {
		return n / 2
	}
	return 0
}

// gather waits for a request, and then for up to batchDelay if more requests are expected.
func (c *Committer) gather(ctx context.Context) []request {
	b := batch{requests: make([]request, 0, min(max(c.active.Load(), 1), MaxBatch))}
	defer c.gathered.Store(0)
	var late <-chan time.Time
	for len(b.requests) == 0 || b.changes < c.expected() && !b.full() {
		if late == nil && len(b.requests) > 0 {
			late = time.After(batchDelay)
		}
		select {
		case p := <-c.queue:
			b.add(p)
			c.gathered.Store(int64(b.changes))
		case <-c.fewer:
		case <-late:
			return c.fill(&b)
		case <-ctx.Done():
			return b.requests
		}
	}
	return c.fill(&b)
}

// fill adds already queued requests until the batch is full.
func (c *Committer) fill(b *batch) []request {
	for _, from := range []chan request{c.queue, c.laterQueue} {
		for !b.full() && len(from) > 0 {
			select {
			case p := <-from:
				b.add(p)
			default: // the other worker was faster
			}
		}
	}
	return b.requests
}

// commitBatch commits the requests and reports each result. One illegal change makes the ledger
// reject the whole entry, so after a rejection each request is proposed separately.
func (c *Committer) commitBatch(ctx context.Context, requests []request) {
	err := c.proposeUntilAnswered(ctx, requests)
	switch {
	case err != nil && len(requests) > 1 && !errors.Is(err, ledger.ErrFenced) && ctx.Err() == nil:
		for _, p := range requests {
			p.done(c.proposeUntilAnswered(ctx, []request{p}))
		}
		return
	case errors.Is(err, ledger.ErrFenced):
		c.fenced(err)
	}
	for _, p := range requests {
		p.done(err)
	}
}

// proposeUntilAnswered retries the proposal until the ledger accepts or rejects it. Changes are
// idempotent, so an unknown result needs no special handling.
func (c *Committer) proposeUntilAnswered(ctx context.Context, requests []request) error {
	fates := &pb.FateBatch{Group: c.tenure.Group, Incarnation: c.tenure.Incarnation, Epoch: c.tenure.Epoch, Journaled: true}
	b := batch{requests: requests}
	fates.Changes = ledger.MergeChanges(b.allChanges())
	records := b.allRecords()
	if len(fates.Changes)+len(records) == 0 {
		return nil
	}
	for warned := false; ; {
		attempt, cancel := context.WithTimeout(ctx, ProposeTimeout)
		err := c.propose(attempt, &pb.Command{Kind: &pb.Command_Fates{Fates: fates}, Journal: records, AtMs: time.Now().UnixMilli()})
		cancel()
		if err == nil || Refused(err) {
			return err
		}
		if !warned && ctx.Err() == nil {
			warned = true
			c.log.Warn("cannot commit delivery state; retrying", "error", err, "changes", len(fates.Changes))
		}
		if !pause.For(ctx, proposeRetryDelay) {
			return ctx.Err()
		}
	}
}

// Refused reports whether the ledger has rejected a change, so that repeating it cannot help.
func Refused(err error) bool {
	return errors.Is(err, ledger.ErrFenced) || errors.Is(err, ledger.ErrIllegal) || errors.Is(err, ledger.ErrUnknown)
}
