package natsjs_test

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/natsjs"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// recall recalls a message or fails the test.
func (r *receiver) recall(key string) sdk.Delivery {
	r.t.Helper()
	d, err := r.s.Recall(r.t.Context(), key)
	if err != nil {
		r.t.Fatalf("recall %s: %v", key, err)
	}
	return d
}

// suspended suspends the next message and returns its item.
func (r *receiver) suspended() sdk.Item {
	r.t.Helper()
	h := r.next()
	h.settle(r.t, sdk.Suspended)
	return h.Item
}

func contentOf(t testing.TB, d sdk.Delivery) string {
	t.Helper()
	c, err := d.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return readAll(t, c)
}

// withDeadLetters creates a work queue and a dead-letter stream.
func withDeadLetters(t testing.TB, dead jetstream.StreamConfig) *queuetest.NATS {
	t.Helper()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{Retention: jetstream.WorkQueuePolicy})
	dead.Name, dead.Subjects = "DEAD", []string{"dead.>"}
	b.Stream(t, dead)
	return b
}

var toDeadLetters = map[string]any{"dead_letter_subject": "dead.orders"}

func TestRecallRestoresDeadLetterAndDeletesItOnDelivery(t *testing.T) {
	t.Parallel()
	for _, retention := range []jetstream.RetentionPolicy{jetstream.LimitsPolicy, jetstream.WorkQueuePolicy} {
		t.Run(retention.String(), func(t *testing.T) {
			b := withDeadLetters(t, jetstream.StreamConfig{Retention: retention})
			msg := &nats.Msg{Subject: "orders.a", Data: []byte("bad"), Header: nats.Header{
				"Nats-Msg-Id": {"m 1"}, "X-Kind": {"order"}, "Correlation-Id": {"c-1"}, "Content-Type": {"text/plain"},
			}}
			if _, err := b.JS.PublishMsg(t.Context(), msg); err != nil {
				t.Fatal(err)
			}
			r := receive(t, b.Server.URL(), toDeadLetters)
			was := r.suspended()
			b.Put(t, "dead.others", "unrelated")

			d := receive(t, b.Server.URL(), toDeadLetters).recall(was.Key) // another node
			if d.Item.Key != was.Key || d.Item.Size != was.Size || !maps.Equal(d.Item.Context, was.Context) {
				t.Errorf("item %+v, want it as it was, %+v", d.Item, was)
			}
			if got := contentOf(t, d); got != "bad" {
				t.Errorf("content %q", got)
			}
			for _, v := range []sdk.Verdict{sdk.Retry, sdk.Suspended} {
				if err := d.Settle(t.Context(), v); err != nil {
					t.Errorf("settle with %d: %v", v, err)
				}
			}
			if n := len(b.Messages(t, "DEAD")); n != 2 {
				t.Fatalf("%d dead letters, want both: it was not delivered", n)
			}
			for range 2 { // as after a lost response
				if err := r.recallAgain(was.Key, d).Settle(t.Context(), sdk.Delivered); err != nil {
					t.Errorf("settle: %v", err)
				}
			}
			if left := b.Messages(t, "DEAD"); len(left) != 1 || left[0].Subject != "dead.others" {
				t.Errorf("%d dead letters left, want the other one only", len(left))
			}
			if _, err := r.s.Recall(t.Context(), was.Key); !sdk.IsGone(err) {
				t.Errorf("recall of a delivered message: %v, want Gone", err)
			}
		})
	}
}

// recallAgain recalls, or returns d if the message is gone.
func (r *receiver) recallAgain(key string, d sdk.Delivery) sdk.Delivery {
	if again, err := r.s.Recall(r.t.Context(), key); err == nil {
		return again
	}
	return d
}

func TestResuspendedDeadLetterIsNotDuplicated(t *testing.T) {
	t.Parallel()
	b := withDeadLetters(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "bad")
	r := receive(t, b.Server.URL(), toDeadLetters)
	key := r.suspended().Key
	for range 3 {
		if err := r.recall(key).Settle(t.Context(), sdk.Suspended); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(b.Messages(t, "DEAD")); n != 1 {
		t.Errorf("%d dead letters, want one", n)
	}
}

func TestConsumersThatShareDeadLettersCanEachResume(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{Retention: jetstream.InterestPolicy})
	b.Stream(t, jetstream.StreamConfig{Name: "DEAD", Subjects: []string{"dead.>"}})
	var locations []*receiver
	for _, name := range []string{"billing", "audit"} {
		consumerFor(t, b, "ORDERS", name)
		locations = append(locations, receive(t, b.Server.URL(), map[string]any{"consumer": name, "dead_letter_subject": "dead.orders"}))
	}
	b.Put(t, "orders.a", "bad")
	key := locations[0].suspended().Key
	locations[1].suspended()
	await.Until(t, "the original is removed", func() bool { return len(b.Messages(t, "ORDERS")) == 0 })
	for _, r := range locations {
		if err := r.recall(key).Settle(t.Context(), sdk.Delivered); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(b.Messages(t, "DEAD")); n != 0 {
		t.Errorf("%d dead letters are left", n)
	}
}

func TestRecallAfterDeadLetterStreamIsRecreated(t *testing.T) {
	t.Parallel()
	b := withDeadLetters(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "old")
	r := receive(t, b.Server.URL(), toDeadLetters)
	old := r.recall(r.suspended().Key)
	if err := b.JS.DeleteStream(t.Context(), "DEAD"); err != nil {
		t.Fatal(err)
	}
	b.Stream(t, jetstream.StreamConfig{Name: "DEAD", Subjects: []string{"dead.>"}})
	b.Put(t, "orders.a", "new")
	key := r.suspended().Key // its dead letter has the old one's sequence number
	if err := old.Settle(t.Context(), sdk.Delivered); err != nil {
		t.Fatal(err)
	}
	if got := contentOf(t, r.recall(key)); got != "new" {
		t.Errorf("got %q", got)
	}
}

func TestRecallInAnyOrderWithLimitedIndex(t *testing.T) {
	t.Parallel()
	for _, room := range []int{100, 3, 1} {
		t.Run(fmt.Sprint(room), func(t *testing.T) {
			b := withDeadLetters(t, jetstream.StreamConfig{})
			// No property sets the size of the index, so build the source directly.
			driver := natsjs.Config{
				Servers: b.Server.URL(), Stream: "ORDERS", Consumer: "fairlead", Create: true, DeadLetterSubject: "dead.orders",
				AckWait: time.Minute, RetryDelay: 5 * time.Second, Timeout: 10 * time.Second,
			}
			source := mq.SourceConfig{
				DeadLetters: driver.DeadLetterSubject, Most: 16, RetryDelay: driver.RetryDelay, Timeout: driver.Timeout, MaxIndexed: room,
			}
			broker := natsjs.New(t.Context(), driver, queuetest.QuietEnv)
			r := receiveFrom(t, mq.NewSource(broker, source, queuetest.QuietEnv))
			var keys []string
			for i := range 8 {
				b.Put(t, "orders.a", fmt.Sprint(i))
				keys = append(keys, r.suspended().Key)
			}
			for _, i := range []int{7, 0, 4, 3, 6, 1, 2, 5} {
				d := r.recall(keys[i])
				if got := contentOf(t, d); got != fmt.Sprint(i) {
					t.Errorf("message %d has the content %q", i, got)
				}
				if err := d.Settle(t.Context(), sdk.Delivered); err != nil {
					t.Fatal(err)
				}
			}
			b.Put(t, "orders.a", "late")
			if got := contentOf(t, r.recall(r.suspended().Key)); got != "late" {
				t.Errorf("the one suspended after the search has the content %q", got)
			}
			if n := len(b.Messages(t, "DEAD")); n != 1 {
				t.Errorf("%d dead letters left, want the late one", n)
			}
		})
	}
}

func TestRecallFromOriginalStream(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "bad", jetstream.WithMsgID("m-1"))
	r := receive(t, b.Server.URL(), nil)
	was := r.suspended()
	d := r.recall(was.Key)
	if d.Item.Key != was.Key || !maps.Equal(d.Item.Context, was.Context) || contentOf(t, d) != "bad" {
		t.Errorf("item %+v, want it as it was, %+v", d.Item, was)
	}
	if err := d.Settle(t.Context(), sdk.Delivered); err != nil {
		t.Errorf("settle: %v", err)
	}
	if n := len(b.Messages(t, "ORDERS")); n != 1 {
		t.Errorf("the stream has %d messages, want it untouched", n)
	}

	// The message is still found after a dead-letter subject is added.
	b.Stream(t, jetstream.StreamConfig{Name: "DEAD", Subjects: []string{"dead.>"}})
	if got := contentOf(t, receive(t, b.Server.URL(), toDeadLetters).recall(was.Key)); got != "bad" {
		t.Errorf("content %q", got)
	}

	// The same sequence number in a new stream is a different message.
	if err := b.JS.DeleteStream(t.Context(), "ORDERS"); err != nil {
		t.Fatal(err)
	}
	b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "another")
	if _, err := r.s.Recall(t.Context(), was.Key); !sdk.IsGone(err) {
		t.Errorf("recall from a new stream: %v, want Gone", err)
	}
}

func TestRecallErrors(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	r := receive(t, b.Server.URL(), nil)
	for key, ok := range map[string]func(error) bool{
		"nonsense":           sdk.IsPermanent,
		"ORDERS:x:1":         sdk.IsPermanent,
		"ORDERS:1:y":         sdk.IsPermanent,
		"ELSEWHERE:1:1":      sdk.IsPermanent,
		"ORDERS:17:17000000": sdk.IsGone,
	} {
		if _, err := r.s.Recall(t.Context(), key); !ok(err) {
			t.Errorf("recall of %q: %v", key, err)
		}
	}
	b.Stop()
	await.Until(t, "a recall to report the disconnect", func() bool {
		_, err := r.s.Recall(t.Context(), "ORDERS:17:17000000")
		return sdk.IsDisconnected(err)
	})
}

func TestUndeletableDeadLetterStays(t *testing.T) {
	t.Parallel()
	b := withDeadLetters(t, jetstream.StreamConfig{DenyDelete: true})
	b.Put(t, "orders.a", "bad")
	r := receive(t, b.Server.URL(), toDeadLetters)
	if err := r.recall(r.suspended().Key).Settle(t.Context(), sdk.Delivered); err != nil {
		t.Errorf("settle: %v; want success, to avoid endless retries", err)
	}
}
