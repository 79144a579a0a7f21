package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// commitRetryDelay is the delay before a failed commit is retried.
const commitRetryDelay = 250 * time.Millisecond

// noOffset means that the group has no committed offset for a partition.
const noOffset = -1

// partitionState tracks a partition that the receiver reads.
type partitionState struct {
	*batcher
	ctx  context.Context // canceled once another consumer may own the partition
	lose context.CancelFunc
	// read is the offset after the last record that was read.
	read int64
	// open holds the messages from the first unsettled one onward, in order. done holds the
	// settled messages before those, until their offsets are committed.
	open, done []*message
	// unstored holds the messages that cannot be offered until the layout is stored.
	unstored []*message
	// changed is true if the layout must be committed even though no message was added.
	changed bool
	// marked is true if the stored metadata tells the next consumer which records past the end
	// of the layout may have been offered.
	marked bool
	// next is the offset after the longest prefix of settled messages. committed is the offset
	// that the broker has stored.
	next, committed int64
	// epoch is the leader epoch of the last record read, or -1. A lower epoch than the true one would
	// make the next consumer assume that the log was truncated, and rewind.
	epoch int32
	// rewound is as in batchLayout. It does not change once the partition has messages.
	rewound int64
}

// message is a message from the batcher whose offset is not committed yet.
type message struct {
	*recordGroup
	part *partitionState
	size int
	// offeredAt is when Next returned the message, or zero.
	offeredAt time.Time
	// settled: the offset after the message may be committed. deferred: Accept has stopped waiting
	// for that. committed: that offset is committed. released: the message no longer counts as held.
	settled, deferred, committed, released bool
	// done is called when the offset is committed.
	done func(error)
}

// newPartitionState returns the state of a partition, given its committed offset and layout. end
// is the partition's end offset.
func (r *receiver) newPartitionState(batch *Batch, offset int64, o batchLayout, end int64) *partitionState {
	p := &partitionState{batcher: newBatcher(batch, o, end), read: offset, next: offset, committed: offset, epoch: -1, rewound: o.Rewound}
	p.ctx, p.lose = context.WithCancel(r.over)
	switch {
	case offset == noOffset:
	case batch == nil:
		p.marked = o.Alone == aloneLimit
		p.changed = !p.marked
	default:
		p.marked = true
		if o.Alone > 0 && offset >= end { // nothing can have been offered
			p.alone, p.changed = 0, true
		}
	}
	return p
}

// noteReset records the time of a reset, and holds back messages until the broker has stored it.
func (p *partitionState) noteReset(now time.Time) {
	p.rewound = now.UnixMilli()
	p.marked = false
}

// make registers a message.
func (p *partitionState) make(made *recordGroup) *message {
	m := &message{recordGroup: made, part: p}
	for _, r := range made.records {
		if p.cfg.inLines() {
			m.size += lineSize(r)
		} else {
			m.size += len(r.Value)
		}
	}
	if p.next == noOffset {
		p.next = m.first
	}
	p.open = append(p.open, m)
	return m
}

// holdForLayout queues m if it must wait until the layout is stored, and reports whether it did.
func (p *partitionState) holdForLayout(m *message) bool {
	if m.isStored && p.marked && len(p.unstored) == 0 {
		return false
	}
	p.unstored = append(p.unstored, m)
	return true
}

// advance moves next past settled messages.
func (p *partitionState) advance() {
	n := 0
	for n < len(p.open) && p.open[n].settled {
		p.next = p.open[n].last + 1
		n++
	}
	p.done = append(p.done, p.open[:n]...)
	clear(p.open[:n])
	p.open = p.open[n:]
}

func (p *partitionState) isDue() bool {
	return p.next > p.committed || len(p.unstored) > 0 || p.changed
}

// layout returns the metadata to commit with the next offset.
func (p *partitionState) layout() string {
	var batches []batch
	for _, m := range p.open {
		if m.separator != "" {
			batches = append(batches, m.batch)
		}
	}
	batches = append(batches, p.stored...)
	o := newLayout(p.until, p.alone, batches)
	o.Rewound = p.rewound
	if p.cfg == nil {
		o.Alone = aloneLimit
		if len(batches) == 0 {
			o.Until = 0 // Alone then counts from the committed offset
		}
	}
	return o.String()
}

// offsetCommit is a pending commit for one partition.
type offsetCommit struct {
	part     *partitionState
	offset   int64
	epoch    int32
	metadata string
	// stores is the number of unstored messages that this commit makes ready.
	stores int
}

// committer commits offsets.
type committer func(ctx context.Context, due map[int32]offsetCommit) (*kmsg.OffsetCommitResponse, error)

// commit commits offsets whenever any are due. Commits are idempotent, so it retries after an
// indeterminate result.
func (r *receiver) commit() {
	for {
		select {
		case <-r.dueCh:
		case <-r.over.Done():
			return
		}
		for due := r.due(); len(due) > 0 && r.over.Err() == nil; due = r.due() {
			err := r.commitOnce(due)
			if err != nil {
				r.stalls.note(activityCommit, fmt.Errorf("commit offsets of topic %q: %w", r.topic, r.monitor.explain(err)))
			}
			switch {
			case err == nil:
				r.stalls.note(activityCommit, nil)
				continue
			case errors.Is(err, errMembers):
				r.end(err)
			case errors.Is(err, kerr.OffsetMetadataTooLarge):
				r.end(fmt.Errorf("the broker cannot store the batch boundaries; set its offset.metadata.max.bytes to 4096: %w", err))
			}
			pause := time.NewTimer(commitRetryDelay)
			select {
			case <-pause.C:
			case <-r.over.Done():
			}
			pause.Stop()
		}
		r.stalls.note(activityCommit, nil) // the partitions may have been reassigned
	}
}

func (r *receiver) due() map[int32]offsetCommit {
	r.mu.Lock()
	defer r.mu.Unlock()
	due := map[int32]offsetCommit{}
	for n, p := range r.parts {
		if p.isDue() {
			due[n] = offsetCommit{part: p, offset: p.next, epoch: p.epoch, metadata: p.layout(), stores: len(p.unstored)}
			p.changed = false
		}
	}
	return due
}

func (r *receiver) commitOnce(due map[int32]offsetCommit) error {
	ctx, cancel := context.WithTimeout(r.over, r.timeout)
	defer cancel()
	answer, err := r.commitOffsets(ctx, due)
	var settled []*message
	r.mu.Lock()
	if err == nil {
		for _, t := range answer.Topics {
			for _, one := range t.Partitions {
				c := due[one.Partition]
				if refused := kerr.ErrorForCode(one.ErrorCode); refused != nil {
					err = refused
				} else if c.part != nil && r.parts[one.Partition] == c.part {
					settled = append(settled, r.committedLocked(c)...)
					delete(due, one.Partition)
				}
			}
		}
	}
	for _, c := range due { // these were not committed
		c.part.changed = true
	}
	r.mu.Unlock()
	for _, m := range settled {
		m.done(nil)
	}
	return err
}

// committedLocked records a successful commit and returns the messages that it settles.
func (r *receiver) committedLocked(c offsetCommit) (settled []*message) {
	p := c.part
	p.committed, p.marked = c.offset, true
	if c.stores > 0 {
		r.ready = append(r.ready, p.unstored[:c.stores]...)
		p.unstored = p.unstored[c.stores:]
		signal(r.readyCh)
	}
	n := 0
	for n < len(p.done) && p.done[n].last < c.offset {
		p.done[n].committed = true
		r.releaseLocked(p.done[n])
		n++
	}
	settled = p.done[:n:n]
	p.done = p.done[n:]
	return settled
}

// stillOwned reports whether a partition's offset may be committed. A late commit for a lost
// partition could rewind the new owner's offset.
func (r *receiver) stillOwned(number int32, c offsetCommit) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return c.part != nil && r.parts[number] == c.part
}

// loseLocked drops a partition and returns the messages whose pending Accept must fail. Messages
// that Next has returned are released by their own deliveries, unless they are deferred.
func (r *receiver) loseLocked(number int32) (unsettled []*message) {
	p := r.parts[number]
	if p == nil {
		return nil
	}
	delete(r.parts, number)
	p.lose()
	for _, m := range slices.Concat(p.done, p.open) {
		if m.offeredAt.IsZero() || m.deferred {
			r.releaseLocked(m)
		}
		if m.done != nil {
			unsettled = append(unsettled, m)
		}
	}
	return unsettled
}

// lose drops a partition.
func (r *receiver) lose(number int32) {
	r.mu.Lock()
	unsettled := r.loseLocked(number)
	r.mu.Unlock()
	r.notSettled(unsettled)
}

// loseAll drops all partitions.
func (r *receiver) loseAll() {
	r.mu.Lock()
	var unsettled []*message
	for n := range r.parts {
		unsettled = append(unsettled, r.loseLocked(n)...)
	}
	r.mu.Unlock()
	r.notSettled(unsettled)
}

func (r *receiver) notSettled(unsettled []*message) {
	for _, m := range unsettled {
		m.done(r.lossOf(m.part))
	}
}
