package natsjs_test

import (
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestInactiveThresholdIsRemoved(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	stream := b.Stream(t, jetstream.StreamConfig{})
	made, err := stream.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: "fairlead", InactiveThreshold: time.Hour, MaxAckPending: 7})
	if err != nil {
		t.Fatal(err)
	}
	b.Put(t, "orders.a", "one")
	receive(t, b.Server.URL(), nil).next().settle(t, sdk.Delivered)
	info, want := b.Consumer(t), made.CachedInfo()
	if info.Config.InactiveThreshold != 0 {
		t.Errorf("the broker deletes it after %s without a reader", info.Config.InactiveThreshold)
	}
	if !info.Created.Equal(want.Created) || info.Config.MaxAckPending != 7 || info.AckFloor.Stream != 1 {
		t.Errorf("other settings changed: got %+v, created as %+v", info, want)
	}
}

func TestStreamWithInactiveThresholdIsRejected(t *testing.T) {
	t.Parallel()
	limits := jetstream.StreamConsumerLimits{InactiveThreshold: time.Hour}
	for name, exists := range map[string]bool{"new": false, "existing": true} {
		t.Run(name, func(t *testing.T) {
			b := queuetest.NewNATS(t, natsd.Config{})
			stream := b.Stream(t, jetstream.StreamConfig{ConsumerLimits: limits})
			if exists {
				consumerFor(t, b, "ORDERS", "fairlead")
			}
			b.Put(t, "orders.a", "one")
			r := receive(t, b.Server.URL(), nil)
			if err := r.ended(); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "remove consumer_limits.inactive_threshold") {
				t.Errorf("Run ended with %v", err)
			}

			cfg := stream.CachedInfo().Config
			cfg.ConsumerLimits = jetstream.StreamConsumerLimits{}
			if _, err := b.JS.UpdateStream(t.Context(), cfg); err != nil {
				t.Fatal(err)
			}
			r.run()
			r.next().settle(t, sdk.Delivered)
			if got := b.Consumer(t).Config.InactiveThreshold; got != 0 {
				t.Errorf("the broker deletes it after %s without a reader", got)
			}
		})
	}
	t.Run("work queue is exempt", func(t *testing.T) {
		b := withDeadLetters(t, jetstream.StreamConfig{})
		cfg := jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders.>"}, Retention: jetstream.WorkQueuePolicy, ConsumerLimits: limits}
		if _, err := b.JS.UpdateStream(t.Context(), cfg); err != nil {
			t.Fatal(err)
		}
		b.Put(t, "orders.a", "one")
		receive(t, b.Server.URL(), toDeadLetters).next().settle(t, sdk.Delivered)
	})
}

func TestMemoryConsumerOnFileStreamIsRejected(t *testing.T) {
	t.Parallel()
	for _, storage := range []jetstream.StorageType{jetstream.FileStorage, jetstream.MemoryStorage} {
		t.Run(storage.String(), func(t *testing.T) {
			b := queuetest.NewNATS(t, natsd.Config{})
			stream := b.Stream(t, jetstream.StreamConfig{Storage: storage})
			if _, err := stream.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: "fairlead", MemoryStorage: true}); err != nil {
				t.Fatal(err)
			}
			b.Put(t, "orders.a", "one")
			r := receive(t, b.Server.URL(), nil)
			if storage == jetstream.MemoryStorage {
				r.next().settle(t, sdk.Delivered)
				return
			}
			if err := r.ended(); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "recreate it with file storage, starting at message 1") {
				t.Errorf("Run ended with %v", err)
			}
			if err := stream.DeleteConsumer(t.Context(), "fairlead"); err != nil { // like a broker restart
				t.Fatal(err)
			}
			r.run()
			if err := r.ended(); err == nil || !strings.Contains(err.Error(), "deleted while in use") {
				t.Errorf("Run ended with %v, want no new consumer", err)
			}
		})
	}
}

func TestCreateFalseWaitsForConsumer(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	stream := b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "delivered long ago")
	r := receive(t, b.Server.URL(), map[string]any{"create": false})
	if err := r.ended(); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "does not exist") {
		t.Errorf("Run ended with %v", err)
	}
	cfg := jetstream.ConsumerConfig{Durable: "fairlead", DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: 2}
	if _, err := stream.CreateConsumer(t.Context(), cfg); err != nil {
		t.Fatal(err)
	}
	b.Put(t, "orders.a", "next")
	r.run()
	h := r.next()
	if got := readContent(t, h); got != "next" {
		t.Errorf("delivered %q, want the message at the consumer's start", got)
	}
	h.settle(t, sdk.Delivered)
}
