package delivery

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// partLog commits the fates of an item's parts. They are stored inside the item's fate, so they
// move, expire and are restored with it. Each commit rewrites all open parts, so partLog combines
// the changes that arrive while one commit is in progress into the next. Safe for concurrent use.
type partLog struct {
	item  *itemFate
	parts *partSet
	steps uint64
	// tracked: see [ledger.TracksParts].
	tracked bool
	// committing is held during a commit, and guards serial and failed.
	committing chan struct{}
	serial     uint64
	failed     error // once a commit has failed, later ones would skip its changes

	mu      sync.Mutex
	next    uint32 // the first part that has not been started
	pending *partBatch
}

// partBatch holds the changes for one commit.
type partBatch struct {
	open     map[uint32]*pb.Fate // nil for a part without an intent
	finished []uint32
	draws    []*pb.Draw
	rows     []row
	done     chan struct{} // closed when drawn and err are set
	drawn    numbersByMessage
	err      error
}

func newPartLog(item *itemFate, parts *partSet, steps uint64, committed *pb.Parts) *partLog {
	return &partLog{
		item: item, parts: parts, steps: steps, tracked: ledger.TracksParts(item.current()), committing: make(chan struct{}, 1),
		serial: committed.GetSerial(), next: committed.GetNext(), pending: newPartBatch(),
	}
}

func newPartBatch() *partBatch {
	return &partBatch{open: map[uint32]*pb.Fate{}, done: make(chan struct{})}
}

// start opens the next part. Parts must be started in order.
func (l *partLog) start(index uint32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.next = index + 1
	l.pending.open[index] = nil
}

// finish closes a part with the next commit, and returns that commit.
func (l *partLog) finish(index uint32, fate *pb.Fate, rows []row) *partBatch {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending.rows = append(l.pending.rows, rows...)
	delete(l.pending.open, index)
	if l.tracked && fate != nil {
		l.pending.open[index] = ledger.Movable(fate, false)
	}
	l.pending.finished = append(l.pending.finished, index)
	return l.pending
}

// put stores a part's fate with the next commit, and returns that commit.
func (l *partLog) put(index uint32, fate *pb.Fate, rows []row) *partBatch {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending.rows = append(l.pending.rows, rows...)
	l.pending.open[index] = ledger.Movable(fate, false)
	return l.pending
}

// draw numbers a part with the next commit, and returns that commit.
func (l *partLog) draw(draws []*pb.Draw) *partBatch {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending.draws = append(l.pending.draws, draws...)
	return l.pending
}

// flush commits all changes so far.
func (l *partLog) flush(ctx context.Context) error {
	l.mu.Lock()
	b := l.pending
	l.mu.Unlock()
	return l.await(ctx, b)
}

// await returns once a batch is committed. The first caller that finds no commit in progress
// makes it.
func (l *partLog) await(ctx context.Context, b *partBatch) error {
	select {
	case <-b.done:
	case <-ctx.Done():
		return ctx.Err()
	case l.committing <- struct{}{}:
		if !isClosed(b.done) { // then b is still the pending batch
			l.commitPending(ctx)
		}
		<-l.committing
	}
	return b.err
}

func (l *partLog) commitPending(ctx context.Context) {
	l.mu.Lock()
	b := l.pending
	next := l.next
	l.pending = newPartBatch()
	l.mu.Unlock()
	if l.failed == nil && len(b.open)+len(b.finished)+len(b.draws) > 0 {
		l.serial++
		parts := l.parts.state(next, l.serial)
		for index, fate := range b.open {
			parts.Open = append(parts.Open, &pb.OpenPart{Index: index, Fate: fate})
		}
		slices.SortStableFunc(b.draws, func(a, b *pb.Draw) int { return cmp.Compare(a.Part, b.Part) })
		l.item.recorder.rows.add(forPort("", b.rows)...)
		b.drawn, l.failed = l.item.commitDraws(ctx, b.draws, partsChange(parts, b.finished, l.steps))
	} else {
		l.item.recorder.rows.restore(forPort("", b.rows))
	}
	b.err = l.failed
	close(b.done)
}

func partsChange(parts *pb.Parts, finished []uint32, steps uint64) *pb.FateChange {
	return &pb.FateChange{Change: &pb.FateChange_Parts{Parts: &pb.PartsChange{Parts: parts, Finished: finished, Steps: steps}}}
}

// partEntry is the slot of a part in the log of its item.
type partEntry struct {
	log      *partLog
	index    uint32
	finished bool
}

// put finishes a delivered part once no receipt has to be released.
func (p *partEntry) put(ctx context.Context, fate *pb.Fate, rows []row) error {
	switch {
	case p.finished:
		p.log.item.recorder.rows.restore(forPort("", rows))
		return nil
	case fate.GetState() == pb.Fate_DELIVERED && !items.HasReceipts(fate):
		err := p.log.await(ctx, p.log.finish(p.index, fate, rows))
		p.finished = err == nil
		return err
	}
	return p.log.await(ctx, p.log.put(p.index, fate, rows))
}

func (p *partEntry) draw(ctx context.Context, draws []*pb.Draw) (numbersByMessage, error) {
	for _, d := range draws {
		d.Part = p.index + 1
	}
	batch := p.log.draw(draws)
	if err := p.log.await(ctx, batch); err != nil {
		return nil, err
	}
	return batch.drawn, nil
}

// finish closes the part without waiting for the commit. If that is lost, the next owner only
// repeats the cleanup.
func (p *partEntry) finish(rows *rowQueue) {
	if !p.finished {
		p.finished = true
		p.log.finish(p.index, nil, rows.takeRest())
	}
}
