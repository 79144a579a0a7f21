package main

import (
	"maps"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// hop holds the properties of a port, and of a location that reads the port's messages.
type hop struct{ out, in map[string]any }

func streamHop(t *testing.T) hop {
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{Retention: jetstream.WorkQueuePolicy})
	b.Stream(t, jetstream.StreamConfig{Name: "DEAD", Subjects: []string{"dead"}})
	return hop{
		map[string]any{"broker": b.Server.URL(), "stream": "ORDERS", "subject": "orders.in"},
		map[string]any{"broker": b.Server.URL(), "stream": "ORDERS", "consumer": "fairlead", "dead_letter_subject": "dead"},
	}
}

func kafkaHop(t *testing.T) hop {
	k := queuetest.NewKafka(t, 1, "orders", "dead")
	return hop{k.Properties(nil), k.Properties(map[string]any{"consumer": "fairlead", "dead_letter_queue": "dead"})}
}

func (r *rabbit) hop(t *testing.T, scheme string) hop {
	out := map[string]any{"broker": scheme + "://" + r.s.Address(0), "user": "tester", "password": "secret", "queue": r.queue(t, nil)}
	in := maps.Clone(out)
	in["dead_letter_queue"] = r.queue(t, nil)
	return hop{out, in}
}

// pass sends a message with these properties, and checks that it has the wanted ones on receipt and
// after a suspension. It returns all received properties.
func (p hop) pass(t *testing.T, properties, want map[string]string) map[string]string {
	t.Helper()
	h := adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "out", Properties: p.out}, adaptertest.Endpoint{Name: "in", Receive: true, Properties: p.in})
	defer h.Kill()
	check := func(item adaptertest.Item) adaptertest.Item {
		got := maps.Clone(item.Context)
		maps.DeleteFunc(got, func(name, _ string) bool {
			return strings.HasPrefix(name, "queue.") && !strings.HasPrefix(name, "queue.origin.")
		})
		if !maps.Equal(got, want) {
			t.Errorf("got properties %q, want %q", got, want)
		}
		return item
	}
	if err := h.Send("out", adaptertest.Message{ID: queuetest.NewID(t), Context: properties, Parts: []adaptertest.Part{{Content: []byte("x")}}}); err != nil {
		t.Fatal(err)
	}
	item := check(h.WaitItems("in", 1)[0])
	if err := h.Settle("in", item.Key, sdk.Suspended); err != nil {
		t.Fatal(err)
	}
	if err := h.Recall("in", item.Key); err != nil {
		t.Fatal(err)
	}
	return check(h.WaitItem("in", item.Key)).Context
}

func testStepProperties(t *testing.T, newHop func(*testing.T) hop) {
	want := map[string]string{
		"file.name": "batch.tar", "custom.order": "17", "fairlead.filename": ".._Zoë.xml",
		"queue.origin.part": "2", "queue.origin.error.reason": "two\nlines", "queue.origin.response_of": "m",
	}
	got := newHop(t).pass(t, map[string]string{
		"file.name": "batch.tar", "custom.order": "17", "fairlead.filename": "../Zoë.xml",
		"fairlead.part": "2", "fairlead.error.reason": "two\nlines", "fairlead.response_of": "m",
		"fairlead.id": "m", "fairlead.resend_to": "payments",
	}, want)
	got["fairlead.part"], want["queue.origin.part"] = "5", "5" // split again
	got = newHop(t).pass(t, got, want)
	narrow := newHop(t)
	narrow.out["headers"] = []string{"file.*"}
	narrow.pass(t, got, map[string]string{"file.name": "batch.tar", "fairlead.filename": ".._Zoë.xml"})
}

func TestStepPropertiesSurviveQueues(t *testing.T) {
	t.Parallel()
	t.Run("JetStream", func(t *testing.T) { testStepProperties(t, streamHop) })
	t.Run("Kafka", func(t *testing.T) { testStepProperties(t, kafkaHop) })
}

func (r *rabbit) keepsStepProperties(t *testing.T, scheme string) {
	testStepProperties(t, func(t *testing.T) hop { return r.hop(t, scheme) })
}
