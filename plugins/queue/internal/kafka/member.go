package kafka

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// join joins the consumer group, which assigns the partitions.
func (b *broker) join(ctx context.Context, r *receiver, more ...kgo.Opt) error {
	c, err := b.connect(ctx, context.WithoutCancel(ctx), r.monitor, b.cfg.Topic, append(more,
		kgo.ConsumerGroup(b.cfg.Group), kgo.ConsumeTopics(b.cfg.Topic),
		kgo.DisableAutoCommit(), kgo.SessionTimeout(sessionTimeout), kgo.HeartbeatInterval(heartbeatInterval),
		// Keep the assignment stable while polled records are processed.
		kgo.BlockRebalanceOnPoll(),
		kgo.OnOffsetsFetched(r.assigned),
		kgo.OnPartitionsRevoked(r.revoked), kgo.OnPartitionsLost(r.revoked),
	)...)
	if err != nil {
		return err
	}
	t, err := describe(ctx, c, b.cfg.Topic)
	if err == nil && !b.cfg.FromStart {
		_, err = b.offsets(ctx, c)
	}
	if err != nil {
		c.Close()
		return err
	}
	r.c, r.topicID, r.partitionCount = c, t.TopicID, len(t.Partitions)
	r.commitOffsets = func(ctx context.Context, due map[int32]offsetCommit) (*kmsg.OffsetCommitResponse, error) {
		return r.commitAsMember(ctx, c, due)
	}
	return nil
}

// assigned is called before anything is read from new partitions.
func (r *receiver) assigned(ctx context.Context, c *kgo.Client, answer *kmsg.OffsetFetchResponse) error {
	err := r.begin(ctx, c, storedOffsets(answer, func(string, [16]byte) bool { return true }))
	if err != nil && ctx.Err() == nil {
		r.end(err)
	}
	return err
}

func (r *receiver) revoked(_ context.Context, _ *kgo.Client, lost map[string][]int32) {
	for _, n := range lost[r.topic] {
		r.lose(n)
	}
}

// errNotOwned means that none of the partitions belongs to the receiver any more.
var errNotOwned = errors.New("the partitions were reassigned")

// commitAsMember commits offsets. The client never overlaps a commit with a rebalance, so no
// other consumer owns the receiver's partitions during the commit.
func (r *receiver) commitAsMember(ctx context.Context, c *kgo.Client, due map[int32]offsetCommit) (answer *kmsg.OffsetCommitResponse, err error) {
	offsets := map[int32]kgo.EpochOffset{}
	for n, at := range due {
		offsets[n] = kgo.EpochOffset{Epoch: at.epoch, Offset: at.offset}
	}
	ctx = kgo.PreCommitFnContext(ctx, func(request *kmsg.OffsetCommitRequest) error {
		owned := 0
		for i := range request.Topics {
			t := &request.Topics[i]
			all := t.Partitions
			t.Partitions = nil
			for _, one := range all {
				at := due[one.Partition]
				if !r.stillOwned(one.Partition, at) {
					continue
				}
				one.Metadata = &at.metadata
				t.Partitions = append(t.Partitions, one)
			}
			owned += len(t.Partitions)
		}
		if owned == 0 {
			return errNotOwned
		}
		return nil
	})
	c.CommitOffsetsSync(ctx, map[string]map[int32]kgo.EpochOffset{r.topic: offsets},
		func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, got *kmsg.OffsetCommitResponse, failed error) {
			answer, err = got, failed
		})
	return answer, err
}
