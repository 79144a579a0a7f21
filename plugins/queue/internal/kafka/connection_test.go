package kafka_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestKafkaOutageIsUnanswered(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	s := queuetest.OpenChecker(t, k.Properties(map[string]any{"timeout": "3s"}))
	queuetest.AwaitCheck(t, s)
	k.ControlKey(kmsg.Produce.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) { return nil, nil, true })
	if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); !sdk.IsUnanswered(err) {
		t.Errorf("got %v, want an unanswered error", err)
	}
	queuetest.AwaitCheck(t, s)
}

func TestKafkaCheckNeedsLeadersButNoPermission(t *testing.T) {
	t.Parallel()
	for code, passes := range map[*kerr.Error]bool{kerr.KafkaStorageError: false, kerr.TopicAuthorizationFailed: true} {
		k := queuetest.NewKafka(t, 1, "orders")
		k.ControlKey(kmsg.ListOffsets.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
			k.KeepControl()
			answer := r.ResponseKind().(*kmsg.ListOffsetsResponse)
			answer.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "orders", Partitions: []kmsg.ListOffsetsResponseTopicPartition{{ErrorCode: code.Code}}}}
			return answer, nil, true
		})
		if err := queuetest.OpenChecker(t, k.Properties(nil)).CheckConnection(t.Context()); (err == nil) != passes {
			t.Errorf("%s: the check returned %v", code.Message, err)
		}
	}
}
