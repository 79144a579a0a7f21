package kafka

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

// watch checks the topic's health and refreshes the offsets until the receiver is lost.
func (r *receiver) watch() {
	ticker := time.NewTicker(pingEvery)
	defer ticker.Stop()
	for {
		select {
		case <-r.over.Done():
			return
		case <-ticker.C:
		}
		r.refreshOffsets()
		r.stalls.expire()
		if err := r.checkTopic(); err != nil {
			r.end(withRemedy(fmt.Errorf("broker health check: %w", r.monitor.explain(err))))
			return
		}
		start := time.Now()
		r.stalls.noteSince(activityLeaders, start, r.checkLeaders())
	}
}

// checkTopic returns an error if the receiver must reconnect.
func (r *receiver) checkTopic() error {
	ctx, cancel := context.WithTimeout(r.over, r.timeout)
	defer cancel()
	t, err := describe(ctx, r.c, r.topic)
	switch {
	case err != nil:
		return err
	case t.TopicID != r.topicID:
		return fmt.Errorf("topic %q was deleted and created again; restarting to read the new topic", r.topic)
	case len(t.Partitions) == r.partitionCount:
	case r.readsAll:
		return fmt.Errorf("topic %q now has %d partitions instead of %d; restarting to read all of them", r.topic, len(t.Partitions), r.partitionCount)
	default:
		r.partitionCount = len(t.Partitions)
		r.c.ForceMetadataRefresh() // otherwise a group notices new partitions only after five minutes
	}
	return nil
}

// checkLeaders returns an error if a partition's leader does not answer. The other partitions are
// still read.
func (r *receiver) checkLeaders() error {
	r.mu.Lock()
	numbers := slices.Sorted(maps.Keys(r.parts))
	r.mu.Unlock()
	if len(numbers) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.over, r.timeout)
	defer cancel()
	if _, err := offsetsAt(ctx, r.c, r.topic, numbers, offsetsEnd); err != nil {
		return fmt.Errorf("a partition cannot be read: %w; check its leader and that broker's advertised.listeners", r.monitor.explain(err))
	}
	return nil
}

// refreshOffsets commits every offset again, because the broker deletes an offset that has not been
// committed for offsets.retention.minutes.
func (r *receiver) refreshOffsets() {
	if r.reading.Err() != nil { // a newer receiver may be ahead of this one
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.parts {
		// Move past trailing transaction markers. Once retention removes those, an offset before
		// them would look like lost messages.
		if len(p.open) == 0 && len(p.waiting) == 0 && len(p.stored) == 0 {
			p.next = max(p.next, p.read)
		}
		p.changed = p.changed || p.next != noOffset
	}
	signal(r.dueCh)
}
