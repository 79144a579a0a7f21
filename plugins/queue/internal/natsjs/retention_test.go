package natsjs_test

import (
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// consumerFor creates a consumer for the given subjects, or for all if none are given.
func consumerFor(t testing.TB, b *queuetest.NATS, stream, name string, subjects ...string) {
	t.Helper()
	_, err := b.JS.CreateConsumer(t.Context(), stream, jetstream.ConsumerConfig{
		Durable: name, AckPolicy: jetstream.AckExplicitPolicy, FilterSubjects: subjects,
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestInterestStreamRequiresMatchingConsumer(t *testing.T) {
	t.Parallel()
	renamed := &jetstream.SubjectTransformConfig{Source: "orders.*", Destination: "kept.{{wildcard(1)}}"}
	for name, c := range map[string]struct {
		others, taker []string // filters
		transform     *jetstream.SubjectTransformConfig
	}{
		"all subjects":     {others: []string{"orders.out"}},
		"one subject":      {others: []string{"orders.out", "orders.in.more"}, taker: []string{"orders.in"}},
		"wildcard":         {others: []string{"orders.*.more"}, taker: []string{"orders.out", "*.in"}},
		"computed subject": {others: []string{"orders.in"}, taker: []string{"kept.in"}, transform: renamed},
	} {
		t.Run(name, func(t *testing.T) {
			b := queuetest.NewNATS(t, natsd.Config{})
			stream := b.Stream(t, jetstream.StreamConfig{Retention: jetstream.InterestPolicy, SubjectTransform: c.transform})
			s := queuetest.NewStreamSink(t, b.Server.URL(), nil)
			m := queuetest.Message(queuetest.NewID(t), "hello")
			refused := func(when string) {
				t.Helper()
				if err := s.Send(t.Context(), m); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "create a consumer") {
					t.Errorf("%s: %v, want it refused as long as there is no consumer", when, err)
				}
			}
			refused("without consumers")
			consumerFor(t, b, "ORDERS", "others", c.others...)
			refused("with a consumer of other subjects")
			if info, err := stream.Info(t.Context()); err != nil || info.State.LastSeq != 0 {
				t.Fatalf("the broker got a message: %+v, %v", info, err)
			}

			consumerFor(t, b, "ORDERS", "taker", c.taker...)
			if err := s.Send(t.Context(), m); err != nil {
				t.Fatalf("with a consumer: %v", err)
			}
			if n := len(b.Messages(t, "ORDERS")); n != 1 {
				t.Errorf("the stream holds %d messages, want the one sent", n)
			}

			if err := stream.DeleteConsumer(t.Context(), "taker"); err != nil {
				t.Fatal(err)
			}
			await.Until(t, "a refusal after the consumer was deleted", func() bool {
				return sdk.IsDisconnected(s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "hello")))
			})
		})
	}
}

func TestSuspendFailsIfDeadLetterWouldBeDropped(t *testing.T) {
	t.Parallel()
	b := withDeadLetters(t, jetstream.StreamConfig{Retention: jetstream.InterestPolicy})
	b.Put(t, "orders.a", "bad")
	r := receive(t, b.Server.URL(), map[string]any{"dead_letter_subject": "dead.orders", "ack_wait": "1s"})
	h := r.next()
	err := h.Settle(t.Context(), sdk.Suspended)
	if err == nil || !strings.Contains(err.Error(), "create a consumer") {
		t.Errorf("suspended with %v, though the dead letter would be dropped", err)
	}
	h.end(err)
	consumerFor(t, b, "DEAD", "reader")
	r.next().settle(t, sdk.Suspended)
	if n := len(b.Messages(t, "DEAD")); n != 1 {
		t.Errorf("%d dead letters, want 1", n)
	}
}
