package main

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func (r *rabbit) refusesStream(t *testing.T, scheme string) {
	stream := r.queue(t, amqp.Table{"x-queue-type": "stream", "x-max-length-bytes": 1 << 30})
	for user, password := range map[string]string{"tester": "secret", r.user(t): "first"} {
		h := r.location(t, scheme, map[string]any{"queue": stream, "dead_letter_queue": r.queue(t, nil), "user": user, "password": password})
		if why := h.WaitBackingOff("in"); !strings.Contains(why, "is a stream") {
			t.Errorf("as %s, the location reports %q", user, why)
		}
	}
	if err := r.sender(t, scheme, map[string]any{"queue": stream}).Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); err != nil {
		t.Errorf("send to a stream: %v", err)
	}
}

// warnsOfDiscards checks the arguments that make a queue discard messages, on both sides.
func (r *rabbit) warnsOfDiscards(t *testing.T, scheme string) {
	dead := r.queue(t, nil)
	for _, c := range []struct {
		arguments amqp.Table
		want      string
	}{
		{amqp.Table{"x-message-ttl": 600_000, "x-max-length": 5, "x-max-priority": 3}, "x-message-ttl=600000 and x-max-length=5"},
		{amqp.Table{"x-expires": 600_000, "x-dead-letter-exchange": ""}, "x-expires=600000"},
		{amqp.Table{"x-queue-type": "quorum", "x-delivery-limit": 2, "x-single-active-consumer": true}, "x-delivery-limit=2"},
		{amqp.Table{"x-max-length-bytes": 5, "x-overflow": "reject-publish"}, ""},
		{amqp.Table{"x-message-ttl": 600_000, "x-dead-letter-exchange": "amq.direct"}, ""},
	} {
		if r.version == 3 && c.arguments["x-delivery-limit"] != nil {
			continue // version 3 does not compare this argument
		}
		queue := r.queue(t, c.arguments)
		for _, receive := range []bool{true, false} {
			at := map[string]any{"broker": scheme + "://" + r.s.Address(0), "user": "tester", "password": "secret", "queue": queue}
			if receive {
				at["dead_letter_queue"] = dead
			}
			found := adaptertest.Examine(t, queuetest.Adapter(), receive, at)
			refused := !receive && c.want != "" && c.arguments["x-delivery-limit"] == nil
			if got := fmt.Sprint(found); (queuetest.ProblemOf(found) != "") != refused || !strings.Contains(got, c.want) || strings.Contains(got, "can discard") != (c.want != "") {
				t.Errorf("%v, receive %t: %s; want the warning %q", c.arguments, receive, got, c.want)
			}
		}
	}
	h := r.location(t, scheme, map[string]any{"queue": dead, "dead_letter_queue": r.queue(t, amqp.Table{"x-message-ttl": 600_000})})
	if note := h.WaitNote("in"); !strings.Contains(note, "x-message-ttl") {
		t.Errorf("the status says %q about a dead-letter queue with a time to live", note)
	}
}

// waitsForPermission sends concurrently without the write permission. No message may be in doubt
// or use up an attempt.
func (r *rabbit) waitsForPermission(t *testing.T, scheme string) {
	user, queue := r.user(t), r.queue(t, nil)
	r.allowWrites(t, user, "^$")
	s := r.sender(t, scheme, map[string]any{"queue": queue, "user": user, "password": "first", "timeout": "20s"})
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); !sdk.IsDisconnected(err) {
				t.Errorf("got %v, want a Disconnected error", err)
			}
		})
	}
	wg.Wait()
	r.allowWrites(t, user, ".*")
	await.Until(t, "a send with the permission", func() bool { return s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")) == nil })
}

// reportsConsumerTimeout lets the broker close the channel of a consumer that holds a message.
func (r *rabbit) reportsConsumerTimeout(t *testing.T) {
	queue := r.queue(t, amqp.Table{"x-consumer-timeout": 1})
	r.put(t, queue, amqp.Publishing{MessageId: "1", Body: []byte("x")})
	h := r.reader(t, "amqp", queue)
	h.WaitItems("in", 1)
	r.eval(t, "[Channel ! tick || Channel <- rabbit_channel:list_local()].") // otherwise checked once a minute
	if why := h.WaitBackingOff("in"); !strings.Contains(why, "acknowledgement") {
		t.Errorf("the location reports %q", why)
	}
}

func (r *rabbit) refusesAboveCapacity(t *testing.T, scheme string) {
	queue := r.queue(t, amqp.Table{"x-max-length-bytes": 1000, "x-overflow": "reject-publish"})
	queuetest.CheckCapacity(t, r.sender(t, scheme, map[string]any{"queue": queue}))
}
