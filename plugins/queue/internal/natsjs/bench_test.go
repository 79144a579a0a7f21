package natsjs_test

import (
	"bytes"
	"context"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func BenchmarkSend(b *testing.B) {
	for name, size := range map[string]int{"1KiB": 1 << 10, "8MiB": 8 << 20} {
		b.Run(name, func(b *testing.B) {
			br := queuetest.NewNATS(b, natsd.Config{MaxPayload: 9 << 20})
			br.Stream(b, jetstream.StreamConfig{MaxBytes: 64 << 20})
			s := queuetest.NewStreamSink(b, br.Server.URL(), nil)
			content := string(bytes.Repeat([]byte{'x'}, size))
			b.SetBytes(int64(size))
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if err := s.Send(b.Context(), queuetest.Message(queuetest.NewID(b), content)); err != nil {
						b.Error(err)
						return
					}
				}
			})
		})
	}
}

func BenchmarkReceiveAndAcknowledge(b *testing.B) {
	br := queuetest.NewNATS(b, natsd.Config{})
	br.Stream(b, jetstream.StreamConfig{})
	for range b.N {
		br.Put(b, "orders.a", "x")
	}
	s := queuetest.OpenSource(b, map[string]any{
		"broker": br.Server.URL(), "stream": "ORDERS", "consumer": "fairlead",
	})
	b.ResetTimer()
	ctx, cancel := context.WithCancel(b.Context())
	settled := make(chan error, b.N)
	endCh := make(chan error, 1)
	go func() {
		endCh <- s.Run(ctx, func(ctx context.Context, d sdk.Delivery) (sdk.Verdict, error) {
			err := d.Settle(ctx, sdk.Delivered)
			settled <- err
			return sdk.Delivered, err
		})
	}()
	for range b.N {
		if err := <-settled; err != nil {
			b.Fatal(err)
		}
	}
	b.StopTimer()
	cancel()
	if err := <-endCh; err != nil {
		b.Error(err)
	}
	if err := s.Close(); err != nil {
		b.Error(err)
	}
}

// figureWindow is the number of messages in flight in both variants of BenchmarkConsumePublish.
// Messages are 1 KiB, with file storage and the broker's default sync. Each message is
// acknowledged after its copy is confirmed, and the ack is confirmed too. The variants differ in
// extra buffering (plain: 256, adapter: 128), in connections (one and two), and in headers (the
// adapter's copies carry the context).
const figureWindow = 256

// BenchmarkConsumePublish moves messages between two streams, once with nats.go directly and
// once through this adapter's source and sink, without a runtime.
func BenchmarkConsumePublish(b *testing.B) {
	for _, way := range []struct {
		name string
		move func(b *testing.B, br *queuetest.NATS, done func())
	}{{"plain", movePlainly}, {"adapter", moveByAdapter}} {
		b.Run(way.name, func(b *testing.B) {
			br := queuetest.NewNATS(b, natsd.Config{})
			br.Stream(b, jetstream.StreamConfig{Storage: jetstream.FileStorage})
			br.Stream(b, jetstream.StreamConfig{Name: "COPY", Subjects: []string{"copy"}, Storage: jetstream.FileStorage})
			fill(b, br, b.N, 1<<10)
			doneCh := make(chan struct{})
			var left atomic.Int64
			left.Store(int64(b.N))
			b.SetBytes(1 << 10)
			b.ResetTimer()
			go way.move(b, br, func() {
				if left.Add(-1) == 0 {
					close(doneCh)
				}
			})
			<-doneCh
			b.StopTimer()
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "messages/s")
		})
	}
}

// fill puts n messages of this size into stream ORDERS.
func fill(t testing.TB, b *queuetest.NATS, n, size int) {
	t.Helper()
	data := bytes.Repeat([]byte{'x'}, size)
	for range n {
		if _, err := b.JS.PublishAsync("orders.in", data); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case <-b.JS.PublishAsyncComplete():
	case <-time.After(time.Minute):
		t.Fatal("the stream was not filled in a minute")
	}
}

// movePlainly is the baseline: a minimal hand-written copy loop.
func movePlainly(b *testing.B, br *queuetest.NATS, done func()) {
	nc, err := nats.Connect(br.Server.URL())
	if err != nil {
		b.Error(err)
		return
	}
	b.Cleanup(nc.Close)
	js, err := jetstream.New(nc)
	if err != nil {
		b.Error(err)
		return
	}
	c, err := js.CreateConsumer(b.Context(), "ORDERS", jetstream.ConsumerConfig{Durable: "plain", AckPolicy: jetstream.AckExplicitPolicy})
	if err != nil {
		b.Error(err)
		return
	}
	slots := make(chan struct{}, figureWindow)
	in, err := c.Consume(func(m jetstream.Msg) {
		slots <- struct{}{}
		go func() {
			defer func() { <-slots }()
			out := &nats.Msg{Subject: "copy", Data: m.Data(), Header: nats.Header{jetstream.MsgIDHeader: {queuetest.NewID(b)}}}
			if _, err := js.PublishMsg(b.Context(), out); err != nil {
				b.Error(err)
			}
			if err := m.DoubleAck(b.Context()); err != nil {
				b.Error(err)
			}
			done()
		}()
	}, jetstream.PullMaxMessages(figureWindow))
	if err != nil {
		b.Error(err)
		return
	}
	b.Cleanup(func() { in.Stop(); <-in.Closed() })
}

// moveByAdapter stands in for the SDK between source and sink.
func moveByAdapter(b *testing.B, br *queuetest.NATS, done func()) {
	env := sdk.Env{Endpoint: "bench", Log: queuetest.QuietEnv.Log, MaxInFlight: figureWindow}
	src := queuetest.OpenSourceAs(b, env, map[string]any{
		"broker": br.Server.URL(), "stream": "ORDERS", "consumer": "adapter",
	})
	dst := queuetest.NewStreamSink(b, br.Server.URL(), map[string]any{"stream": "COPY", "subject": "copy"})
	ctx, cancel := context.WithCancel(b.Context())
	endCh := make(chan error, 1)
	b.Cleanup(func() {
		cancel()
		if err := <-endCh; err != nil && ctx.Err() == nil {
			b.Error(err)
		}
		if err := src.Close(); err != nil {
			b.Error(err)
		}
	})
	slots := make(chan struct{}, figureWindow)
	endCh <- src.Run(ctx, func(ctx context.Context, d sdk.Delivery) (sdk.Verdict, error) {
		slots <- struct{}{}
		defer func() { <-slots }()
		if err := copyTo(ctx, dst, d, queuetest.NewID(b)); err != nil {
			b.Error(err)
			return 0, err
		}
		if err := d.Settle(ctx, sdk.Delivered); err != nil {
			b.Error(err)
			return 0, err
		}
		done()
		return sdk.Delivered, nil
	})
}

func copyTo(ctx context.Context, dst sdk.Sink, d sdk.Delivery, id string) error {
	content, err := d.Open(ctx)
	if err != nil {
		return err
	}
	m := &sdk.Message{ID: id, Context: d.Item.Context}
	for part, err := range content.Parts {
		if err != nil {
			return err
		}
		data, err := io.ReadAll(part.Reader)
		if err != nil {
			return err
		}
		m.Parts = append(m.Parts, sdk.InlinePart(part.Name, part.ContentType, data))
	}
	if err := content.Close(); err != nil {
		return err
	}
	return dst.Send(ctx, m)
}
