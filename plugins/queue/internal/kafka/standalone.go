package kafka

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// errMembers means that the broker rejected a commit from a non-member because the group has
// active members.
var errMembers = errors.New("has active members; use a consumer name that no other client uses, or remove partitions")

// readStandalone reads partitions without joining the group. Kafka does not exclude other
// readers in this mode, so the runtime must ensure that only one node reads them.
func (b *broker) readStandalone(ctx context.Context, r *receiver, more ...kgo.Opt) error {
	first, err := b.client(ctx, b.cfg.Topic)
	if err != nil {
		return err
	}
	topic, from, err := b.startOffsets(ctx, first, r)
	first.Close()
	if err != nil {
		return err
	}
	c, err := b.connect(ctx, context.WithoutCancel(ctx), r.monitor, b.cfg.Topic, append(more, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{b.cfg.Topic: from}))...)
	if err != nil {
		return err
	}
	r.c, r.topicID, r.partitionCount, r.readsAll = c, topic.TopicID, len(topic.Partitions), len(b.cfg.Partitions) == 0
	r.commitOffsets = func(ctx context.Context, due map[int32]offsetCommit) (*kmsg.OffsetCommitResponse, error) {
		return b.commitStandalone(ctx, c, topic, due)
	}
	return nil
}

// startOffsets returns the start offsets of the partitions to read, and registers them with the
// receiver.
func (b *broker) startOffsets(ctx context.Context, c *kgo.Client, r *receiver) (t kmsg.MetadataResponseTopic, from map[int32]kgo.Offset, err error) {
	if t, err = describe(ctx, c, b.cfg.Topic); err != nil {
		return t, nil, err
	}
	if err = checkPartitions(b.cfg.Topic, b.cfg.Partitions, len(t.Partitions)); err != nil {
		return t, nil, err
	}
	committed, err := b.offsets(ctx, c)
	if err != nil && (!errors.Is(err, errNoOffsets) || !b.cfg.FromStart) {
		return t, nil, err
	}
	numbers := b.cfg.Partitions
	if len(numbers) == 0 {
		for n := range len(t.Partitions) {
			numbers = append(numbers, int32(n))
		}
	}
	from, begin := map[int32]kgo.Offset{}, map[int32]storedOffset{}
	for _, n := range numbers {
		from[n], begin[n] = kgo.NewOffset().AtStart(), storedOffset{offset: noOffset}
		if at, ok := committed[n]; ok {
			from[n], begin[n] = kgo.NewOffset().At(at.offset), at
		}
	}
	return t, from, r.begin(ctx, c, begin)
}

// checkPartitions returns an error if the topic lacks one of the wanted partitions.
func checkPartitions(topic string, wanted []int32, has int) error {
	for _, n := range wanted {
		if int(n) >= has {
			return fmt.Errorf("topic %q has no partition %d; it has %d partitions, numbered from 0", topic, n, has)
		}
	}
	return nil
}

// commitStandalone commits offsets as a non-member, which the broker allows while the group is
// empty. The client rediscovers the group coordinator if it has moved.
func (b *broker) commitStandalone(ctx context.Context, c *kgo.Client, t kmsg.MetadataResponseTopic, due map[int32]offsetCommit) (*kmsg.OffsetCommitResponse, error) {
	r := kmsg.NewPtrOffsetCommitRequest()
	r.Group, r.Generation = b.cfg.Group, -1
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic, topic.TopicID = b.cfg.Topic, t.TopicID
	for n, at := range due {
		one := kmsg.NewOffsetCommitRequestTopicPartition()
		one.Partition, one.Offset, one.LeaderEpoch = n, at.offset, at.epoch
		one.Metadata = &at.metadata
		topic.Partitions = append(topic.Partitions, one)
	}
	r.Topics = append(r.Topics, topic)
	answer, err := r.RequestWith(ctx, c)
	if err != nil {
		return nil, err
	}
	for _, t := range answer.Topics {
		for _, one := range t.Partitions {
			if err := kerr.ErrorForCode(one.ErrorCode); errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration) {
				return nil, fmt.Errorf("group %q %w", b.cfg.Group, errMembers)
			}
		}
	}
	return answer, nil
}
