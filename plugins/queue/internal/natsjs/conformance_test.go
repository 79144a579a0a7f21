package natsjs_test

import (
	"net/url"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestSourceConformance(t *testing.T) {
	adaptertest.Source(t, adaptertest.SourceCase{
		Concurrent: true, Immutable: true, SecondProcess: true,
		Adapter:      queuetest.Adapter(),
		New:          newSourceFixture,
		NameProperty: "file.name",
		Recalls:      true,
		Ordered:      true,
	})
}

// newSourceFixture creates a work queue, which holds only unacknowledged messages.
func newSourceFixture(t testing.TB) adaptertest.SourceFixture {
	t.Helper()
	b := queuetest.NewNATS(t, natsd.Config{MaxPayload: 8 << 20})
	s := b.Stream(t, jetstream.StreamConfig{Retention: jetstream.WorkQueuePolicy, Storage: jetstream.FileStorage})
	b.Stream(t, jetstream.StreamConfig{Name: "DEAD", Subjects: []string{"dead"}, Storage: jetstream.FileStorage})
	// Create the consumer here. If the adapter did, the in-process broker's goroutines for it
	// would look like a leak in the handler.
	consumer := jetstream.ConsumerConfig{Durable: "fairlead", AckWait: time.Second}
	_, err := s.CreateConsumer(t.Context(), consumer)
	if err != nil {
		t.Fatal(err)
	}
	const header = headerContext + "file.name"
	p := adaptertest.NewProxy(t, b.Server.Addr())
	f := adaptertest.SourceFixture{
		Proxy: p,
		Properties: map[string]any{
			"broker": "nats://" + p.Addr, "stream": "ORDERS", "consumer": "fairlead", "dead_letter_subject": "dead",
			"retry_delay": "50ms", "timeout": "5s",
		},
		MakeOrdered: func(t testing.TB) {
			t.Helper()
			cfg := consumer
			cfg.MaxAckPending = 1
			if _, err := s.UpdateConsumer(t.Context(), cfg); err != nil {
				t.Fatal(err)
			}
		},
		Put: func(t testing.TB, name string, content []byte) {
			t.Helper()
			msg := &nats.Msg{Subject: "orders.in", Data: content, Header: nats.Header{header: {url.PathEscape(name)}}}
			if _, err := b.JS.PublishMsg(t.Context(), msg); err != nil {
				t.Fatal(err)
			}
		},
		Remaining: func(t testing.TB) []string {
			t.Helper()
			all := []string{}
			for _, m := range b.Messages(t, "ORDERS") {
				name, err := url.PathUnescape(m.Header.Get(header))
				if err != nil {
					t.Fatal(err)
				}
				all = append(all, name)
			}
			return all
		},
	}
	// The broker restarts on the same address, so the properties stay valid.
	f.Down = func(testing.TB) { b.Stop() }
	f.Up = b.Start
	return f
}

// The kit's Probe check expects Arrived right after a send. This adapter returns Absent while
// the broker would deduplicate a resend; see sink_probe_test.go.
func TestSinkConformance(t *testing.T) {
	adaptertest.Sink(t, adaptertest.SinkCase{
		Concurrent: true, DeliveryIDs: true,
		Adapter: queuetest.Adapter(),
		New: func(t testing.TB) adaptertest.SinkFixture {
			t.Helper()
			b := queuetest.NewNATS(t, natsd.Config{MaxPayload: 8 << 20})
			b.Stream(t, jetstream.StreamConfig{Storage: jetstream.FileStorage})
			p := adaptertest.NewProxy(t, b.Server.Addr())
			return adaptertest.SinkFixture{
				Proxy: p,
				Properties: map[string]any{
					"broker": "nats://" + p.Addr, "stream": "ORDERS", "subject": "orders.in", "timeout": "5s",
				},
				Received: func(t testing.TB) []adaptertest.Received {
					t.Helper()
					var all []adaptertest.Received
					for _, m := range b.Messages(t, "ORDERS") {
						all = append(all, adaptertest.Received{Name: m.Subject, Content: m.Data})
					}
					return all
				},
				Down: func(testing.TB) { b.Stop() },
				Up:   b.Start,
			}
		},
		Deduplicates: true,
		Context:      map[string]string{"ftp.name": "Zoë\r\n.txt"},
	})
}
