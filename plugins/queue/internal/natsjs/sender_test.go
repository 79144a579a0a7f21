package natsjs

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

func newSink(b *Broker) *mq.Sink {
	return mq.NewSink(b, mq.SinkConfig{To: mq.Target{Queue: b.cfg.Subject}, Takes: all, Timeout: waitTimeout})
}

func TestNothingIsBufferedWhileDisconnected(t *testing.T) {
	s := newServer(t, jetstream.LimitsPolicy)
	b := s.broker(t)
	if err := newSink(b).Send(t.Context(), message("1", "x")); err != nil {
		t.Fatal(err)
	}
	s.Stop()
	c := b.link.current()
	await.Until(t, "the connection is lost", func() bool { return !c.connected() })
	if err := c.nc.Publish("orders.in", []byte("late")); err == nil {
		t.Error("a publish was accepted while disconnected; it would be sent unexpectedly later")
	}
}

func TestSendCachesStreamCheck(t *testing.T) {
	for _, retention := range []jetstream.RetentionPolicy{jetstream.LimitsPolicy, jetstream.WorkQueuePolicy, jetstream.InterestPolicy} {
		t.Run(retention.String(), func(t *testing.T) {
			s := newServer(t, retention)
			if _, err := s.js.CreateConsumer(t.Context(), "ORDERS", jetstream.ConsumerConfig{Durable: "taker"}); err != nil {
				t.Fatal(err)
			}
			b := s.broker(t)
			sink := newSink(b)
			if err := sink.Send(t.Context(), message("first", "x")); err != nil {
				t.Fatal(err)
			}
			b.until = time.Now().Add(time.Hour) // however slow the machine is
			questions, err := s.nc.SubscribeSync("$JS.API.>")
			if err != nil {
				t.Fatal(err)
			}
			for i := range 20 {
				if err := sink.Send(t.Context(), message(fmt.Sprint(i), "x")); err != nil {
					t.Fatal(err)
				}
			}
			doneCh := make(chan error, 1)
			last := message("last", "x")
			if !sink.Start(t.Context(), last, func(err error) { doneCh <- err }) {
				t.Fatal("the asynchronous send was declined")
			}
			if err := errors.Join(await.Receive(t, "the result of the send", doneCh), s.nc.Flush()); err != nil {
				t.Fatal(err)
			}
			if _, answer := last.Answer(); !strings.Contains(answer, ", sequence ") {
				t.Errorf("the asynchronous send reported %q", answer)
			}
			if n, _, err := questions.Pending(); n != 0 || err != nil {
				t.Errorf("%d API requests for 21 messages, %v", n, err)
			}
		})
	}
}

// The server sends this reply when it drops a message because of the stream's ingest rate.
func TestIngestRateLimitPausesPort(t *testing.T) {
	reply := &nats.Msg{Data: []byte(`{"error":{"code":429,"err_code":10167,"description":"too many requests"},"stream":"ORDERS","seq":0}`)}
	b := &Broker{cfg: &Config{}}
	if err := b.publishError("orders", confirmation(reply, nil)); !sdk.IsDisconnected(err) {
		t.Errorf("got %v, want a Disconnected error", err)
	}
}
