package kafka

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

var _ mq.DryRunner = (*broker)(nil)

// DryRunReceive implements mq.DryRunner. It does not join the group, which would rebalance it.
func (b *broker) DryRunReceive(ctx context.Context, _ bool) error {
	c, err := b.client(ctx, b.cfg.Topic)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := checkReadPermission(ctx, c, b.cfg.Topic); err != nil {
		return withRemedy(fmt.Errorf("read topic %q: %w", b.cfg.Topic, err))
	}
	_, err = b.offsets(ctx, c)
	if errors.Is(err, errNoOffsets) && b.cfg.FromStart {
		return nil
	}
	return err
}

// checkReadPermission fetches from the first partition. Any broker checks the permission, even if it
// is not the leader.
func checkReadPermission(ctx context.Context, c *kgo.Client, name string) error {
	found, err := describe(ctx, c, name)
	if err != nil {
		return err
	}
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic, topic.TopicID = name, found.TopicID
	topic.Partitions = append(topic.Partitions, kmsg.NewFetchRequestTopicPartition())
	r := kmsg.NewPtrFetchRequest()
	r.Topics = append(r.Topics, topic)
	answer, err := r.RequestWith(ctx, c)
	if err != nil {
		return err
	}
	for _, t := range answer.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == kerr.TopicAuthorizationFailed.Code {
				return kerr.TopicAuthorizationFailed
			}
		}
	}
	return nil
}

// DryRunSend implements mq.DryRunner.
func (b *broker) DryRunSend(ctx context.Context, to mq.Target) error {
	if b.cfg.Split != "" { // a second producer with the transactional ID would fence the running port
		return nil
	}
	s, err := b.Send(ctx, to)
	if err == nil {
		s.Close()
	}
	return err
}
