package exchange

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

// ProposeFunc proposes a command to the ledger's leader and returns the result.
type ProposeFunc func(ctx context.Context, c *pb.Command) error

const (
	// maxBatch is the maximum number of changes in one ledger entry, and maxProposals the
	// maximum number of concurrent proposals. Entries can be reordered, so an item waits for
	// each change to commit before it requests the next.
	maxBatch     = 512
	maxProposals = 2
	// maxBatchBytes limits the size of an entry. Suspensions carry errors and properties, and an
	// entry must fit in one message between nodes.
	maxBatchBytes = 1 << 20
	// maxLaterDelay is the longest that an asynchronous change stays in laterQueue.
	maxLaterDelay = 50 * time.Millisecond
	// Every ledger entry costs an fsync, however small it is. So while more than batchSiblings
	// deliveries are active, a change waits up to batchDelay for half of them to request their
	// changes too. This works like PostgreSQL's commit_delay and commit_siblings.
	batchDelay    = 20 * time.Millisecond
	batchSiblings = 4
	// proposeTimeout is the timeout for one proposal, and proposeRetryDelay the delay before the
	// next.
	proposeTimeout    = 5 * time.Second
	proposeRetryDelay = 50 * time.Millisecond
)

// committer batches the changes of many items into few ledger entries.
type committer struct {
	ctx        context.Context // canceling it stops the committer
	tenure     ownership.Tenure
	propose    ProposeFunc
	fenced     func(error) // called when the ledger reports that the tenure has ended
	log        *slog.Logger
	queue      chan commitRequest
	laterQueue chan commitRequest // changes that no delivery waits for
	laterAdded chan struct{}      // wakes flushRegularly
	gathering  chan struct{}      // held by the worker that is building a batch, so that changes are not split between workers
	active     atomic.Int64       // deliveries that will request a change soon
	workers    sync.WaitGroup
	// proposing has, for each worker, a channel that is closed when its latest batch is done.
	proposing [maxProposals]atomic.Pointer[chan struct{}]
}

// commitRequest is a set of changes that must go into the same ledger entry. done is called with
// the result.
type commitRequest struct {
	changes []*pb.FateChange
	done    func(error)
}

// newCommitter starts a committer that runs until ctx is done.
func newCommitter(ctx context.Context, t ownership.Tenure, propose ProposeFunc, fenced func(error), log *slog.Logger) *committer {
	c := &committer{
		ctx: ctx, tenure: t, propose: propose, fenced: fenced, log: log,
		queue: make(chan commitRequest, maxBatch), laterQueue: make(chan commitRequest, maxBatch),
		laterAdded: make(chan struct{}, 1), gathering: make(chan struct{}, 1),
	}
	for i := range maxProposals {
		c.workers.Go(func() { c.work(ctx, &c.proposing[i]) })
	}
	c.workers.Go(func() { c.flushRegularly(ctx) })
	return c
}

// commit returns nil once all changes are committed. It blocks while the ledger is unreachable,
// and fails if the ledger rejects a change or the tenure has ended.
func (c *committer) commit(ctx context.Context, changes ...*pb.FateChange) error {
	done := make(chan error, 1)
	select {
	case c.queue <- commitRequest{changes, func(err error) { done <- err }}:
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

// start queues a commit without waiting for the result, which is passed to p.done. It blocks
// only while the queue is full.
func (c *committer) start(ctx context.Context, p commitRequest) {
	select {
	case c.queue <- p:
	case <-ctx.Done():
	}
}

// commitLater commits a change with the next batch, or after maxLaterDelay, and passes the
// result to then. The change is lost if the exchange stops first, so correctness must not depend
// on it.
func (c *committer) commitLater(ctx context.Context, change *pb.FateChange, then func(error)) {
	p := commitRequest{[]*pb.FateChange{change}, then}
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

// flush blocks until the changes queued by commitLater are committed or ctx is done.
func (c *committer) flush(ctx context.Context) {
	for len(c.laterQueue) > 0 && c.commit(ctx) == nil {
	}
}

// flushRegularly keeps changes from staying in laterQueue for longer than maxLaterDelay.
func (c *committer) flushRegularly(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.laterAdded:
			if pause.For(ctx, maxLaterDelay) {
				c.flush(ctx)
			}
		}
	}
}

// sync blocks until every change requested so far has a result, ctx is done, or the committer
// stops.
func (c *committer) sync(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.ctx, cancel)()
	c.flush(ctx)
	_ = c.commit(ctx) // empty; once it is done, all earlier requests are in batches
	for i := range c.proposing {
		if done := c.proposing[i].Load(); done != nil {
			select {
			case <-*done:
			case <-ctx.Done():
			}
		}
	}
}

func (c *committer) work(ctx context.Context, proposing *atomic.Pointer[chan struct{}]) {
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

// countActive adjusts the number of active deliveries when some start, end, or pause.
func (c *committer) countActive(by int) { c.active.Add(int64(by)) }

// batch collects the requests that go into one ledger entry.
type batch struct {
	requests       []commitRequest
	changes, bytes int
}

func (b *batch) add(p commitRequest) {
	b.requests = append(b.requests, p)
	b.changes += len(p.changes)
	for _, change := range p.changes {
		b.bytes += sizeHint(change)
	}
}

// sizeHint estimates the encoded size of a change. Only rare kinds, such as suspensions, can be
// large.
func sizeHint(change *pb.FateChange) int {
	switch k := change.GetChange().(type) {
	case *pb.FateChange_Intend:
		return 128 + len(change.GetKey()) + 32*len(k.Intend.GetPorts())
	case *pb.FateChange_Delivered, *pb.FateChange_Settled, *pb.FateChange_Forget:
		return 128 + len(change.GetKey())
	}
	return proto.Size(change)
}

func (b *batch) allChanges() (changes []*pb.FateChange) {
	for _, p := range b.requests {
		changes = append(changes, p.changes...)
	}
	return changes
}

func (b *batch) full() bool { return b.changes >= maxBatch || b.bytes >= maxBatchBytes }

// gather waits for a request, and then for up to batchDelay if more requests are expected.
func (c *committer) gather(ctx context.Context) []commitRequest {
	var b batch
	enough := 0
	var late <-chan time.Time
	for len(b.requests) == 0 || b.changes < enough && !b.full() {
		select {
		case p := <-c.queue:
			b.add(p)
		case <-late:
			return c.fill(&b)
		case <-ctx.Done():
			return b.requests
		}
		if n := int(c.active.Load()); late == nil && n > batchSiblings {
			late, enough = time.After(batchDelay), min(n/2, maxBatch)
		}
	}
	return c.fill(&b)
}

// fill adds already queued requests until the batch is full.
func (c *committer) fill(b *batch) []commitRequest {
	for _, from := range []chan commitRequest{c.queue, c.laterQueue} {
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
func (c *committer) commitBatch(ctx context.Context, requests []commitRequest) {
	err := c.proposeUntilAnswered(ctx, requests)
	switch {
	case err != nil && len(requests) > 1 && !errors.Is(err, ledger.ErrFenced) && ctx.Err() == nil:
		for _, p := range requests {
			p.done(c.proposeUntilAnswered(ctx, []commitRequest{p}))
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
func (c *committer) proposeUntilAnswered(ctx context.Context, requests []commitRequest) error {
	fates := &pb.FateBatch{Group: c.tenure.Group, Incarnation: c.tenure.Incarnation, Epoch: c.tenure.Epoch}
	fates.Changes = (&batch{requests: requests}).allChanges()
	if len(fates.Changes) == 0 {
		return nil
	}
	for warned := false; ; {
		attempt, cancel := context.WithTimeout(ctx, proposeTimeout)
		err := c.propose(attempt, &pb.Command{Kind: &pb.Command_Fates{Fates: fates}, AtMs: time.Now().UnixMilli()})
		cancel()
		if err == nil || refused(err) {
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

func refused(err error) bool {
	return errors.Is(err, ledger.ErrFenced) || errors.Is(err, ledger.ErrIllegal) || errors.Is(err, ledger.ErrUnknown)
}
