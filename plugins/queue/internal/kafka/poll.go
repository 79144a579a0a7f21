package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// read polls records and groups them into messages whenever there is room.
func (r *receiver) read() {
	for r.awaitRoom() {
		r.formMessages(time.Time{})
		if !r.hasRoom() {
			continue
		}
		if err := r.poll(); err != nil {
			r.end(err)
			return
		}
		r.formMessages(time.Now())
	}
}

// awaitRoom waits for room for another message. It returns false once reading has stopped.
func (r *receiver) awaitRoom() bool {
	for r.reading.Err() == nil {
		if r.hasRoom() {
			return true
		}
		select {
		case <-r.roomCh:
		case <-r.reading.Done():
		}
	}
	return false
}

// poll fetches records, waiting no longer than until the first partial batch is due.
func (r *receiver) poll() error {
	ctx, cancel, limit := r.reading, context.CancelFunc(func() {}), r.limit
	if r.batch != nil {
		limit = r.batch.Messages
		if r.batch.inLines() {
			r.pauseFull()
			var stop context.CancelFunc
			ctx, stop = r.untilRoom(ctx)
			defer stop()
			limit = 0 // all, because pausing a partition discards the rest of its fetch
		}
		if due := r.firstDue(); !due.IsZero() {
			ctx, cancel = context.WithDeadline(ctx, due)
			if !time.Now().Before(due) {
				ctx = nil // a nil context returns only buffered records
			}
		}
	}
	defer cancel()
	fetched := r.c.PollRecords(ctx, limit)
	defer r.c.AllowRebalance() // deferred so that the assignment cannot change while the records are added
	for _, failed := range fetched.Errors() {
		if r.reading.Err() != nil || ctx != nil && ctx.Err() != nil && errors.Is(failed.Err, ctx.Err()) {
			continue
		}
		if err := r.fetchFailed(failed); err != nil {
			return err
		}
	}
	now := time.Now()
	fetched.EachPartition(func(f kgo.FetchTopicPartition) {
		if len(f.Records) > 0 {
			r.stalls.note(f.Partition, nil)
			r.add(now, f.Partition, f.Records)
		}
	})
	return nil
}

// fetchFailed returns an error if the receiver cannot continue. The client retries temporary errors.
func (r *receiver) fetchFailed(failed kgo.FetchError) error {
	err := failed.Err
	_, inGroup := errors.AsType[*kgo.ErrGroupSession](err)
	switch {
	case kerr.IsRetriable(err) && !inGroup:
		r.stalls.note(failed.Partition, fmt.Errorf("read from partition %d of topic %q: %w", failed.Partition, r.topic, err))
		return nil
	case errors.Is(err, kerr.OffsetOutOfRange):
		err = fmt.Errorf("messages were deleted before they were read; reset the group's offsets, or set allow_loss: true to continue from the oldest message: %w", err)
	}
	return withRemedy(fmt.Errorf("read from topic %q: %w", r.topic, err))
}

// firstDue returns when the first partial batch must be delivered, or the zero time if there is
// none.
func (r *receiver) firstDue() (first time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.parts {
		if due := p.due(); !due.IsZero() && !p.isFull() && (first.IsZero() || due.Before(first)) {
			first = due
		}
	}
	return first
}

// add appends fetched records to their partition.
func (r *receiver) add(now time.Time, number int32, records []*kgo.Record) {
	r.mu.Lock()
	p := r.parts[number]
	var unsettled []*message
	if p != nil && records[0].Offset < p.read {
		// The topic was recreated or truncated. Earlier messages can no longer be settled.
		unsettled = r.loseLocked(number)
		p = r.newPartitionState(r.batch, noOffset, batchLayout{}, 0)
		r.parts[number] = p
	}
	if p != nil {
		last := records[len(records)-1]
		p.read, p.epoch = last.Offset+1, last.LeaderEpoch
		if records = slices.DeleteFunc(records, func(r *kgo.Record) bool { return r.Attrs.IsControl() }); len(records) > 0 {
			p.add(now, records...)
		}
	}
	r.mu.Unlock()
	r.notSettled(unsettled)
}

// formMessages groups the fetched records into messages. If now is zero, partial batches are not
// flushed.
func (r *receiver) formMessages(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	made, due := false, false
	for _, p := range r.parts {
		for r.hasRoomLocked() && !p.isFull() {
			next := p.batcher.next(now)
			if next == nil {
				break
			}
			m := p.make(next)
			r.held++
			r.heldBytes += m.size
			if p.holdForLayout(m) {
				due = true
				continue
			}
			r.ready = append(r.ready, m)
			made = true
		}
	}
	if made {
		signal(r.readyCh)
	}
	if due {
		signal(r.dueCh)
	}
}
