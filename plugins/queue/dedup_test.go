package main

import (
	"context"
	"fmt"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestRedeliveryOfHeldMessageIsDropped(t *testing.T) {
	const n = 4
	b := newBroker(t, natsd.Config{})
	b.stream(t, jetstream.StreamConfig{})
	for i := range n {
		b.put(t, "orders.a", fmt.Sprint(i))
	}
	p := newProxy(t, b.s.Addr())
	r := receive(t, p.url(), map[string]any{"ack_wait": "1s"})
	first := r.next() // the others wait, as they would behind a slow port
	waitFor(t, "all to be held", func() bool { return b.consumer(t).NumAckPending == n })

	p.refuse.Store(true)
	p.cut()
	b.expire(t, n)
	p.refuse.Store(false)
	waitFor(t, "a copy of each", func() bool { return b.consumer(t).Delivered.Consumer == 3*n })

	first.settle(t, sdk.Delivered)
	got := []string{readContent(t, first)}
	b.put(t, "orders.a", "last")
	for got[len(got)-1] != "last" {
		h := r.next()
		got = append(got, readContent(t, h))
		h.settle(t, sdk.Delivered)
	}
	if len(got) != n+1 {
		t.Errorf("delivered %q, want each message once", got)
	}
	if info := b.consumer(t); info.NumAckPending != 0 || info.AckFloor.Stream != n+1 {
		t.Errorf("%d messages not acknowledged, floor %d", info.NumAckPending, info.AckFloor.Stream)
	}
}

// expire waits until ack_wait has passed for n messages. Another client receives them and
// immediately requeues them.
func (b *broker) expire(t testing.TB, n int) {
	t.Helper()
	c, err := b.js.Consumer(t.Context(), "ORDERS", "fairlead")
	if err != nil {
		t.Fatal(err)
	}
	batch, err := c.Fetch(n, jetstream.FetchMaxWait(waitTimeout))
	if err != nil {
		t.Fatal(err)
	}
	var all []jetstream.Msg
	for m := range batch.Messages() {
		all = append(all, m)
	}
	if len(all) != n || batch.Error() != nil {
		t.Fatalf("%d messages were redelivered, want %d: %v", len(all), n, batch.Error())
	}
	for _, m := range all {
		if err := m.Nak(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestLateRedeliveryGetsSameAck(t *testing.T) {
	for verdict, answer := range map[sdk.Verdict]string{sdk.Delivered: ackOK, sdk.Suspended: ackTerm} {
		t.Run(answer, func(t *testing.T) {
			b := newBroker(t, natsd.Config{})
			b.stream(t, jetstream.StreamConfig{})
			answers, err := b.nc.SubscribeSync("$JS.ACK.ORDERS.fairlead.>")
			if err != nil {
				t.Fatal(err)
			}
			b.put(t, "orders.a", "one")
			r := receive(t, b.s.URL(), nil)
			r.next().settle(t, verdict)
			first := nextAnswer(t, answers)

			ses, err := r.s.open(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer ses.expire()
			late := &nats.Msg{Subject: "orders.a", Reply: first.Subject, Data: []byte("one"), Sub: answers}
			ses.take(t.Context(), late, func(_ context.Context, d sdk.Delivery) (sdk.Verdict, error) {
				t.Errorf("%s was delivered after it was settled", d.Item.Key)
				return 0, context.Canceled
			}, func(job func()) { job() }, func() {})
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
