package natsjs_test

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestExamineDetectsLossySettings(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	port := map[string]any{"broker": b.Server.URL(), "stream": "ORDERS", "subject": "orders.in", "timeout": "5s"}
	location := map[string]any{"broker": b.Server.URL(), "stream": "ORDERS", "consumer": "fairlead", "timeout": "5s"}
	for name, c := range map[string]struct {
		stream   jetstream.StreamConfig
		consumer *jetstream.ConsumerConfig
		port     string // expected problem, or empty
		location string
		// forgiven means that allow_loss accepts the setting.
		forgiven bool
	}{
		"valid":       {consumer: &jetstream.ConsumerConfig{Durable: "fairlead", AckPolicy: jetstream.AckExplicitPolicy}},
		"transient":   {stream: jetstream.StreamConfig{Storage: jetstream.MemoryStorage}, port: "uses memory storage", location: "uses memory storage", forgiven: true},
		"unconfirmed": {stream: jetstream.StreamConfig{NoAck: true}, port: "does not acknowledge publishes", location: "does not acknowledge publishes"},
		"interest without a consumer": {
			stream: jetstream.StreamConfig{Retention: jetstream.InterestPolicy}, port: "no consumer for subject", location: "set dead_letter_subject",
		},
		"no ack policy": {consumer: &jetstream.ConsumerConfig{Durable: "fairlead", AckPolicy: jetstream.AckNonePolicy}, location: "must be explicit"},
		"delivery limit": {
			consumer: &jetstream.ConsumerConfig{Durable: "fairlead", AckPolicy: jetstream.AckExplicitPolicy, MaxDeliver: 5}, location: "max_deliver",
		},
		"memory consumer": {
			consumer: &jetstream.ConsumerConfig{Durable: "fairlead", AckPolicy: jetstream.AckExplicitPolicy, MemoryStorage: true}, location: "(mem_storage)",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := b.Stream(t, c.stream)
			defer func() {
				if err := b.JS.DeleteStream(t.Context(), "ORDERS"); err != nil {
					t.Fatal(err)
				}
			}()
			if c.consumer != nil {
				if _, err := s.CreateConsumer(t.Context(), *c.consumer); err != nil {
					t.Fatal(err)
				}
			}
			for _, side := range []struct {
				receive    bool
				properties map[string]any
				want       string
			}{{false, port, c.port}, {true, location, c.location}} {
				got := queuetest.ProblemOf(adaptertest.Examine(t, queuetest.Adapter(), side.receive, side.properties))
				if (got != "") != (side.want != "") || !strings.Contains(got, side.want) {
					t.Errorf("receive %t: got %q, want %q", side.receive, got, side.want)
				}
				if !c.forgiven {
					continue
				}
				allowed := maps.Clone(side.properties)
				allowed["allow_loss"] = true
				if got := queuetest.ProblemOf(adaptertest.Examine(t, queuetest.Adapter(), side.receive, allowed)); got != "" {
					t.Errorf("receive %t with allow_loss: got %q", side.receive, got)
				}
			}
			info, err := s.Info(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if made := info.State.Consumers; made > 0 && c.consumer == nil {
				t.Errorf("Examine created %d consumers", made)
			}
		})
	}
}

func TestLocationRejectsMemoryStream(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{Storage: jetstream.MemoryStorage})
	r := receive(t, b.Server.URL(), nil)
	select {
	case err := <-r.endCh:
		if err == nil || !strings.Contains(err.Error(), "allow_loss: true") {
			t.Errorf("got %v", err)
		}
	case <-time.After(queuetest.WaitTimeout):
		t.Error("the location started")
	}
	r = receive(t, b.Server.URL(), map[string]any{"allow_loss": true})
	b.Put(t, "orders.a", "x")
	r.next().settle(t, sdk.Delivered)
}

func TestExamineWarnsOfAStreamThatDiscardsMessages(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{MaxMsgs: 10})
	for _, allowed := range []bool{false, true} {
		for _, receive := range []bool{false, true} {
			properties := map[string]any{"broker": b.Server.URL(), "stream": "ORDERS", "subject": "orders.in", "allow_loss": allowed}
			if receive {
				properties["consumer"] = "fairlead"
			}
			found := adaptertest.Examine(t, queuetest.Adapter(), receive, properties)
			problem := queuetest.ProblemOf(found)
			reported := strings.Contains(problem+strings.Join(found.GetWarnings(), "\n"), "can discard messages because of max_msgs=10")
			if reported == allowed || (problem != "") != (!allowed && !receive) {
				t.Errorf("allow_loss %t, receive %t: got %v", allowed, receive, found)
			}
		}
	}
}
