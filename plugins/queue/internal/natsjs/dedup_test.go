package natsjs

import (
	"context"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

func TestLateRedeliveryGetsSameAck(t *testing.T) {
	for answer, settle := range map[string]func(mq.Receiver, context.Context, *mq.Message) error{
		ackOK: mq.Receiver.Accept, ackTerm: mq.Receiver.Reject,
	} {
		t.Run(answer, func(t *testing.T) {
			s := newServer(t, jetstream.LimitsPolicy)
			answers, err := s.nc.SubscribeSync("$JS.ACK.ORDERS.fairlead.>")
			if err != nil {
				t.Fatal(err)
			}
			if _, err := s.js.Publish(t.Context(), "orders.in", []byte("one")); err != nil {
				t.Fatal(err)
			}
			in, err := s.broker(t).Receive(t.Context(), 16, false)
			if err != nil {
				t.Fatal(err)
			}
			defer in.Close()
			defer in.Stop(t.Context())
			m, err := in.Next(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			r := in.(*receiver)
			err = settle(in, t.Context(), m)
			if r.Release(m); err != nil {
				t.Fatal(err)
			}
			first := nextAnswer(t, answers)

			r.puller.receive(nil, &nats.Msg{Subject: "orders.in", Reply: first.Subject, Data: []byte("one"), Sub: answers})
			if d := r.pop(); d != nil {
				r.release(d)
				t.Fatalf("%s was delivered after it was settled", d.key())
			}
			if again := nextAnswer(t, answers); string(again.Data) != answer || again.Subject != first.Subject {
				t.Errorf("the copy was answered with %q on %s, want %q on %s", again.Data, again.Subject, answer, first.Subject)
			}
		})
	}
}

// nextAnswer returns the next acknowledgment that is not a heartbeat.
func nextAnswer(t testing.TB, answers *nats.Subscription) *nats.Msg {
	t.Helper()
	for {
		m, err := answers.NextMsg(waitTimeout)
		if err != nil {
			t.Fatalf("no answer: %v", err)
		}
		if string(m.Data) != ackProgress {
			return m
		}
	}
}

func TestAckedKeysAreBounded(t *testing.T) {
	o, ses := newDeduper(), &session{}
	at := func(seq uint64) *delivery {
		return &delivery{storedMessage: storedMessage{stream: "S", seq: seq}, ses: ses}
	}
	for seq := range uint64(3 * ackedLimit) {
		o.settled(at(seq), ackOK)
		o.settled(at(seq), ackOK) // a redelivery, acknowledged again
	}
	if len(o.acked) != ackedLimit || len(o.order) != ackedLimit {
		t.Errorf("%d keys, %d in order; want %d", len(o.acked), len(o.order), ackedLimit)
	}
	if is, _ := o.arrived(at(3*ackedLimit - 1)); is != arrivalAcked {
		t.Error("the newest key was forgotten")
	}
	if is, _ := o.arrived(at(2*ackedLimit - 1)); is != arrivalNew {
		t.Error("an evicted key is still remembered")
	}
}
