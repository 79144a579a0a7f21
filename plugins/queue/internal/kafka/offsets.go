package kafka

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// errNoOffsets means that the group has no committed offsets for the topic.
var errNoOffsets = errors.New("has no offsets for the topic; set them to where the location should start, or set create: true to start from the oldest message")

// storedOffset is a group's committed offset for one partition.
type storedOffset struct {
	offset   int64 // or noOffset
	metadata string
}

// isReset reports whether the offset is missing, or was set by an admin tool. Those store no metadata,
// whereas a broker that has lost its latest commits returns an earlier one of the location's own.
func (o storedOffset) isReset() bool { return o.metadata == "" }

// offsets returns the group's committed offsets for the topic, by partition.
func (b *broker) offsets(ctx context.Context, c *kgo.Client) (map[int32]storedOffset, error) {
	t, err := describe(ctx, c, b.cfg.Topic)
	if err != nil {
		return nil, err
	}
	r := kmsg.NewPtrOffsetFetchRequest()
	g := kmsg.NewOffsetFetchRequestGroup()
	r.Group, g.Group = b.cfg.Group, b.cfg.Group
	r.Groups = append(r.Groups, g)
	answer, err := r.RequestWith(ctx, c)
	if err != nil {
		return nil, withRemedy(fmt.Errorf("offsets of group %q: %w", b.cfg.Group, err))
	}
	isTopic := func(topic string, id [16]byte) bool { return topic == b.cfg.Topic || topic == "" && id == t.TopicID }
	for _, g := range answer.Groups {
		// A group is created with its first offsets.
		if err := kerr.ErrorForCode(g.ErrorCode); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
			return nil, withRemedy(fmt.Errorf("offsets of group %q: %w", b.cfg.Group, err))
		}
		// Treating an unreadable offset as missing would deliver the whole partition again.
		for _, one := range g.Topics {
			for _, p := range one.Partitions {
				if err := kerr.ErrorForCode(p.ErrorCode); err != nil && isTopic(one.Topic, one.TopicID) {
					return nil, withRemedy(fmt.Errorf("offset of group %q for partition %d: %w", b.cfg.Group, p.Partition, err))
				}
			}
		}
	}
	found := storedOffsets(answer, isTopic)
	for n, at := range found {
		if at.offset == noOffset {
			delete(found, n)
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("group %q %w", b.cfg.Group, errNoOffsets)
	}
	return found, nil
}

// storedOffsets extracts one topic's offsets from a response, by partition.
func storedOffsets(answer *kmsg.OffsetFetchResponse, isTopic func(name string, id [16]byte) bool) map[int32]storedOffset {
	found := map[int32]storedOffset{}
	note := func(partition int32, offset int64, metadata *string) {
		at := storedOffset{offset: max(offset, noOffset)}
		if metadata != nil {
			at.metadata = *metadata
		}
		found[partition] = at
	}
	for _, one := range answer.Topics { // brokers before 3.0
		for _, p := range one.Partitions {
			if isTopic(one.Topic, [16]byte{}) && p.ErrorCode == 0 {
				note(p.Partition, p.Offset, p.Metadata)
			}
		}
	}
	for _, g := range answer.Groups {
		for _, one := range g.Topics {
			for _, p := range one.Partitions {
				if isTopic(one.Topic, one.TopicID) && p.ErrorCode == 0 {
					note(p.Partition, p.Offset, p.Metadata)
				}
			}
		}
	}
	return found
}

// begin initializes the state of newly assigned partitions.
func (r *receiver) begin(ctx context.Context, c *kgo.Client, from map[int32]storedOffset) error {
	layouts, unclear := map[int32]batchLayout{}, []int32{}
	for n, at := range from {
		if at.offset == noOffset {
			continue
		}
		o, err := parseLayout(at.metadata)
		if err != nil {
			return fmt.Errorf("partition %d: %w", n, err)
		}
		if layouts[n] = o; o.Alone > 0 && r.batch != nil {
			unclear = append(unclear, n)
		}
	}
	var ends map[int32]int64
	if len(unclear) > 0 {
		var err error
		if ends, err = offsetsAt(ctx, c, r.topic, unclear, offsetsEnd); err != nil {
			return err
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for n, at := range from {
		r.parts[n] = r.newPartitionState(r.batch, at.offset, layouts[n], ends[n])
		if at.isReset() {
			r.parts[n].noteReset(time.Now())
		}
	}
	signal(r.dueCh)
	return nil
}
