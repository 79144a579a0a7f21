package main

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/uuid"
	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// hasOneActiveConsumer uses a quorum queue with single active consumer. The second location
// continues where the first stopped.
func (r *rabbit) hasOneActiveConsumer(t *testing.T) {
	ordered := func(queue string) *queuetest.AMQPLocation {
		return queuetest.StartAMQPLocation(t, adaptertest.Endpoint{Name: "in", Receive: true, Ordered: true, Properties: map[string]any{
			"broker": "amqp://" + r.s.Address(0), "user": "tester", "password": "secret", "queue": queue, "dead_letter_queue": r.queue(t, nil),
		}})
	}
	if got := ordered(r.queue(t, amqp.Table{"x-queue-type": "quorum"})).WaitBackingOff("in"); !strings.Contains(got, "x-single-active-consumer") {
		t.Errorf("a quorum queue without single active consumer: %q", got)
	}
	queue := r.queue(t, amqp.Table{"x-queue-type": "quorum", "x-single-active-consumer": true})
	for _, id := range []string{"1", "2", "3"} {
		r.put(t, queue, amqp.Publishing{MessageId: id, Body: []byte("x")})
	}
	first := ordered(queue)
	first.WaitItem("in", "id:1")
	second := ordered(queue)
	second.WaitWorking("in")
	if err := first.Settle("in", "id:1", sdk.Delivered); err != nil {
		t.Fatal(err)
	}
	first.WaitItem("in", "id:2")
	if got := second.Items("in"); len(got) > 0 {
		t.Errorf("the second location has %s while the first is active", queuetest.KeysOf(got))
	}
	first.Kill()
	for _, id := range []string{"2", "3"} {
		second.WaitItem("in", "id:"+id)
		if err := second.Settle("in", "id:"+id, sdk.Delivered); err != nil {
			t.Fatal(err)
		}
	}
}

// keepsOrderWhileStopping stops an ordered location that holds a message. No other consumer may get
// the next message first.
func (r *rabbit) keepsOrderWhileStopping(t *testing.T) {
	queue := r.queue(t, amqp.Table{"x-queue-type": "quorum", "x-single-active-consumer": true})
	for _, id := range []string{"1", "2"} {
		r.put(t, queue, amqp.Publishing{MessageId: id, Body: []byte("x")})
	}
	env := queuetest.QuietEnv
	env.Ordered = true
	src := queuetest.OpenSourceAs(t, env, map[string]any{
		"broker": "amqp://" + r.s.Address(0), "user": "tester", "password": "secret", "queue": queue, "dead_letter_queue": r.queue(t, nil),
	})
	defer src.Close()
	running, stop := context.WithTimeout(t.Context(), queuetest.WaitTimeout)
	defer stop()
	holding, release := context.WithCancel(t.Context())
	defer release()
	err := src.Run(running, func(context.Context, sdk.Delivery) (sdk.Verdict, error) {
		stop()
		<-holding.Done()
		return sdk.Retry, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	next, err := r.channel(t).Consume(queue, "", false, false, false, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	release()
	if got := await.Receive(t, "a message for the next consumer", next); got.MessageId != "1" {
		t.Errorf("the next consumer got message %s first, want 1", got.MessageId)
	}
}

// retriesWithoutRequeue fails more often than the queue's delivery limit. The location holds the
// message between attempts, so the broker does not count them.
func (r *rabbit) retriesWithoutRequeue(t *testing.T, scheme string) {
	queue := r.queue(t, amqp.Table{"x-queue-type": "quorum", "x-delivery-limit": 1})
	r.put(t, queue, amqp.Publishing{MessageId: uuid.NewString(), Body: []byte("x")})
	src := queuetest.OpenSource(t, map[string]any{
		"broker": scheme + "://" + r.s.Address(0), "user": "tester", "password": "secret", "queue": queue,
		"dead_letter_queue": r.queue(t, nil), "retry_delay": "10ms",
	})
	ctx, cancel := context.WithTimeout(t.Context(), queuetest.WaitTimeout)
	defer cancel()
	var tries atomic.Int32
	err := src.Run(ctx, func(ctx context.Context, d sdk.Delivery) (sdk.Verdict, error) {
		verdict := sdk.Retry
		if tries.Add(1) == 5 {
			verdict = sdk.Delivered
			defer cancel()
		}
		return verdict, d.Settle(context.WithoutCancel(ctx), verdict)
	})
	if err != nil || tries.Load() != 5 {
		t.Errorf("%d tries, %v", tries.Load(), err)
	}
	if err := src.Close(); err != nil {
		t.Error(err)
	}
	if left := r.messages(t, queue); len(left) > 0 {
		t.Errorf("%d messages are left", len(left))
	}
}

// keepsDeadLettersThroughSearches resumes a message more often than the dead-letter queue's
// delivery limit, which RabbitMQ 4 sets by default. Each search also passes the dead letter
// ahead of it.
func (r *rabbit) keepsDeadLettersThroughSearches(t *testing.T, scheme string) {
	const limit = 3
	queue, dead := r.queue(t, nil), r.queue(t, amqp.Table{"x-queue-type": "quorum", "x-delivery-limit": limit})
	at := map[string]any{"queue": queue, "dead_letter_queue": dead}
	h := r.location(t, scheme, at)
	keys := map[string]string{}
	for _, id := range []string{"passed", "wanted"} {
		r.putAs(t, scheme, queue, id, "n", "1", []byte(id))
		keys[id] = h.WaitItem("in", "id:"+id).Key
		if err := h.Suspend("in", "id:"+id, "no route matches it"); err != nil {
			t.Fatal(err)
		}
	}
	for _, id := range append(slices.Repeat([]string{"wanted"}, 3*limit), "passed") {
		h.Kill()
		r.noConsumer(t, dead)
		h = r.location(t, scheme, at)
		h.WaitWorking("in")
		if err := h.Recall("in", keys[id]); err != nil {
			t.Fatal(err)
		}
		item := h.WaitItem("in", "id:"+id)
		content, err := h.Take("in", item.Key)
		if err != nil || string(content.Parts[0].Content) != id || content.Context["queue.message_id"] != id {
			t.Fatalf("message %s came back as %+v, %v", id, content, err)
		}
	}
}

// handlesDeathHeaders receives a message that expired in another queue, and forwards it.
func (r *rabbit) handlesDeathHeaders(t *testing.T) {
	after := r.queue(t, nil)
	before := r.queue(t, amqp.Table{"x-dead-letter-exchange": "", "x-dead-letter-routing-key": after})
	r.put(t, before, amqp.Publishing{MessageId: "m-1", Expiration: "1", Body: []byte("x")})
	h := r.location(t, "amqp", map[string]any{"queue": after, "dead_letter_queue": r.queue(t, nil)})
	item := h.WaitItem("in", "id:m-1")
	if got := item.Context["queue.header.x-death"]; !strings.Contains(got, `"reason":"expired"`) || !strings.Contains(got, before) {
		t.Errorf("x-death is %q", got)
	}
	queue := r.queue(t, nil)
	m := queuetest.Message(queuetest.NewID(t), "x")
	m.Context = item.Context
	if err := r.sender(t, "amqp", map[string]any{"queue": queue}).Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	if all := r.messages(t, queue); len(all) != 1 || all[0].Headers["x-death"] != nil || all[0].Headers["x-first-death-queue"] != nil {
		t.Errorf("forwarded: %+v", all)
	}
}

// refusesSessions requests sessions, which RabbitMQ would ignore.
func (r *rabbit) refusesSessions(t *testing.T) {
	got := queuetest.ProblemOf(adaptertest.Examine(t, queuetest.Adapter(), true, map[string]any{
		"broker": "amqp1://" + r.s.Address(0), "user": "tester", "password": "secret", "queue": r.queue(t, nil),
		"dead_letter_queue": r.queue(t, nil), "sessions": 2,
	}))
	if !strings.Contains(got, "RabbitMQ does not support sessions") {
		t.Errorf("sessions of RabbitMQ: %q", got)
	}
}
