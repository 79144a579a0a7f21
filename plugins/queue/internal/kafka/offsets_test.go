package kafka_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// Messages are settled in any order. An offset is committed only if everything before it is
// settled, and an indeterminate commit is retried.
func TestKafkaCommitsOnlySettledPrefix(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	for i := range 3 {
		k.Put(t, &kgo.Record{Topic: "orders", Value: []byte(fmt.Sprint(i))})
	}
	h := adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{
		Name: "in", Receive: true, Properties: k.Properties(map[string]any{"consumer": "g"}),
	})
	items := h.WaitItems("in", 3)
	slices.SortFunc(items, func(a, b adaptertest.Item) int { return strings.Compare(a.Key, b.Key) })
	if err := h.Settle("in", items[1].Key, sdk.Delivered); err == nil {
		t.Error("the second message is settled although the first is not")
	}
	if got := k.Committed(t, "g")[0]; got > 0 {
		t.Errorf("offset %d is committed although the first message is not settled", got)
	}
	var refused atomic.Int32
	k.ControlKey(int16(kmsg.OffsetCommit), func(r kmsg.Request) (kmsg.Response, error, bool) {
		refused.Add(1)
		commit := r.(*kmsg.OffsetCommitRequest)
		answer := commit.ResponseKind().(*kmsg.OffsetCommitResponse)
		for _, t := range commit.Topics {
			topic := kmsg.NewOffsetCommitResponseTopic()
			topic.Topic, topic.TopicID = t.Topic, t.TopicID
			for _, p := range t.Partitions {
				one := kmsg.NewOffsetCommitResponseTopicPartition()
				one.Partition, one.ErrorCode = p.Partition, kerr.RequestTimedOut.Code
				topic.Partitions = append(topic.Partitions, one)
			}
			answer.Topics = append(answer.Topics, topic)
		}
		return answer, nil, true
	})
	if err := h.Settle("in", items[0].Key, sdk.Delivered); err != nil {
		t.Fatal(err)
	}
	if refused.Load() == 0 {
		t.Error("no commit was refused")
	}
	if got := k.Committed(t, "g")[0]; got != 2 {
		t.Errorf("offset %d is committed, want 2", got)
	}
}
