package kafka_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// BenchmarkKafka sends and receives without the runtime, 256 messages at a time.
func BenchmarkKafka(b *testing.B) {
	const window, messages = 256, 5000
	k := queuetest.NewKafka(b, 4, "orders")
	b.Run("send", func(b *testing.B) {
		s := queuetest.OpenSink(b, k.Properties(nil))
		defer s.Close()
		for b.Loop() {
			var wg sync.WaitGroup
			for range window {
				wg.Go(func() {
					for range messages / window {
						if err := s.Send(b.Context(), queuetest.Message(uuid.Must(uuid.NewV7()).String(), "x")); err != nil {
							b.Error(err)
						}
					}
				})
			}
			wg.Wait()
		}
		b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*messages), "µs/msg")
	})
	b.Run("receive", func(b *testing.B) {
		records := make([]*kgo.Record, messages)
		for i := range records {
			records[i] = &kgo.Record{Topic: "orders", Partition: int32(i % 4), Value: make([]byte, 1024)}
		}
		for b.Loop() {
			b.StopTimer()
			k.Put(b, records...)
			b.StartTimer()
			s := queuetest.OpenSource(b, k.Properties(map[string]any{"consumer": "g", "prefetch": window}))
			ctx, cancel := context.WithCancel(b.Context())
			var settled atomic.Int32
			err := s.Run(ctx, func(ctx context.Context, d sdk.Delivery) (sdk.Verdict, error) {
				err := d.Settle(context.WithoutCancel(ctx), sdk.Delivered)
				if settled.Add(1) == messages {
					cancel()
				}
				return sdk.Delivered, err
			})
			cancel()
			if err != nil {
				b.Error(err)
			}
			if err := s.Close(); err != nil {
				b.Error(err)
			}
		}
		b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*messages), "µs/msg")
	})
}
