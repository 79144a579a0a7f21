package kafka_test

import (
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestLossyKafkaTopicsAreRejected(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "good")
	if err := k.CreateTopic("compacted", 1, map[string]string{"cleanup.policy": "compact"}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		topic   string
		allowed bool
		want    string
	}{{"good", false, ""}, {"compacted", false, "is compacted"}, {"compacted", true, ""}, {"missing", false, "missing"}} {
		for _, receive := range []bool{true, false} {
			properties := k.Properties(map[string]any{"topic": c.topic, "allow_loss": c.allowed})
			if receive {
				properties["consumer"] = "fairlead"
			}
			got := queuetest.ProblemOf(adaptertest.Examine(t, queuetest.Adapter(), receive, properties))
			if (got != "") != (c.want != "") || !strings.Contains(got, c.want) {
				t.Errorf("topic %s, allow_loss %t, receive %t: got %q, want %q", c.topic, c.allowed, receive, got, c.want)
			}
		}
	}
}

func TestKafkaRejectsOversizedMessageAndMissingTopic(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	open := func(more map[string]any) sdk.Sink {
		s := queuetest.OpenSink(t, k.Properties(more))
		t.Cleanup(func() { s.Close() })
		return s
	}
	err := open(nil).Send(t.Context(), queuetest.Message(uuid.NewString(), strings.Repeat("x", 9<<20)))
	if !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "8388") {
		t.Errorf("a large message: %v, want a refusal with the limit", err)
	}
	if err := open(map[string]any{"topic": "none"}).Send(t.Context(), queuetest.Message(uuid.NewString(), "x")); !sdk.IsDisconnected(err) {
		t.Errorf("a missing topic: %v, want Disconnected", err)
	}
}
