package kafka

import (
	"context"
	"errors"

	"github.com/fairlead-io/fairlead/sdk"
)

// Backlog implements sdk.BacklogCounter. It is the group's lag, including the partitions of other members.
func (r *receiver) Backlog(ctx context.Context) (lag sdk.Backlog, _ error) {
	partitions := r.broker.cfg.Partitions
	if len(partitions) == 0 {
		t, err := describe(ctx, r.c, r.topic)
		if err != nil {
			return lag, err
		}
		for _, p := range t.Partitions {
			partitions = append(partitions, p.Partition)
		}
	}
	oldest, err := offsetsAt(ctx, r.c, r.topic, partitions, offsetsOldest)
	if err != nil {
		return lag, err
	}
	ends, err := offsetsAt(ctx, r.c, r.topic, partitions, offsetsEnd)
	if err != nil {
		return lag, err
	}
	committed, err := r.broker.offsets(ctx, r.c)
	if err != nil && !errors.Is(err, errNoOffsets) {
		return lag, err
	}
	for _, n := range partitions {
		next := max(committed[n].offset, oldest[n])
		lag.Count += max(0, ends[n]-next)
		lag.Consumed += next
	}
	return lag, nil
}
