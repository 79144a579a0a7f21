package amqp10_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func (b *sessionBroker) properties(more map[string]any) map[string]any {
	all := map[string]any{"broker": "amqp1://" + b.l.Addr().String(), "queue": "orders", "timeout": "5s"}
	for name, value := range more {
		all[name] = value
	}
	return all
}

func (b *sessionBroker) location(t *testing.T, sessions int) *queuetest.AMQPLocation {
	t.Helper()
	return queuetest.StartAMQPLocation(t, adaptertest.Endpoint{Name: "in", Receive: true, Properties: b.properties(map[string]any{
		"sessions": sessions, "session_idle": "100ms", "allow_loss": true, "retry_delay": "50ms",
	})})
}

// putSession adds messages SESSION1, SESSION2 and so on.
func (b *sessionBroker) putSession(session string, n int) {
	for i := range n {
		sequence := uint32(i + 1)
		b.put(&amqp.Message{
			Properties: &amqp.MessageProperties{MessageID: fmt.Sprint(session, i+1), GroupID: &session, GroupSequence: &sequence},
			Data:       [][]byte{[]byte("x")},
		})
	}
}

// A session's next message arrives after the previous one is settled, and an idle session is
// released.
func TestSessionsKeepTheirOrder(t *testing.T) {
	t.Parallel()
	b := newSessionBroker(t)
	b.putSession("a", 3)
	b.putSession("b", 2)
	b.putSession("c", 1)
	h := b.location(t, 2)
	for _, step := range []struct {
		settle string
		shows  string // the message that comes next
	}{{"a1", "a2"}, {"b1", "b2"}, {"a2", "a3"}, {"b2", "c1"}, {"a3", ""}, {"c1", ""}} {
		h.WaitItem("in", "id:"+step.settle)
		for _, item := range h.Items("in") {
			if step.shows != "" && queuetest.WithoutDigest(item.Key) == "id:"+step.shows {
				t.Errorf("%s came before %s was settled: there are %s", step.shows, step.settle, queuetest.KeysOf(h.Items("in")))
			}
		}
		if err := h.Settle("in", "id:"+step.settle, sdk.Delivered); err != nil {
			t.Fatal(err)
		}
		if step.shows != "" {
			h.WaitItem("in", "id:"+step.shows)
		}
	}
	await.Until(t, "the broker to have nothing left", func() bool { return b.left() == 0 })
	b.putSession("d", 1) // after all were idle
	h.WaitItem("in", "id:d1")
}

// When the lock is lost, the message in flight is redelivered under the same key, before the
// session's next message.
func TestLostSessionLockRedeliversMessage(t *testing.T) {
	t.Parallel()
	b := newSessionBroker(t)
	b.putSession("a", 2)
	h := b.location(t, 1)
	h.WaitItem("in", "id:a1")
	b.loseLock("a")
	await.Until(t, "the message to be settled under its new lock", func() bool { return h.Settle("in", "id:a1", sdk.Delivered) == nil })
	h.WaitItem("in", "id:a2")
	if err := h.Settle("in", "id:a2", sdk.Delivered); err != nil {
		t.Error(err)
	}
	await.Until(t, "the broker to have nothing left", func() bool { return b.left() == 0 })
}

func TestSessionLockIsRenewed(t *testing.T) {
	t.Parallel()
	b := newSessionBroker(t)
	b.lockFor = time.Second
	b.putSession("a", 1)
	h := b.location(t, 1)
	h.WaitItem("in", "id:a1")
	await.Until(t, "two renewals", func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		return b.renewals >= 2
	})
}

func TestTwoNodesHaveDifferentSessions(t *testing.T) {
	t.Parallel()
	b := newSessionBroker(t)
	b.putSession("a", 2)
	b.putSession("b", 2)
	one, two := b.location(t, 1), b.location(t, 1)
	first, second := queuetest.KeysOf(one.WaitItems("in", 1)), queuetest.KeysOf(two.WaitItems("in", 1))
	if first+second != "a1b1" && first+second != "b1a1" {
		t.Errorf("one node has %s, the other %s", first, second)
	}
	one.Kill() // its session moves to the other node, in order
	if err := two.Settle("in", "id:"+second, sdk.Delivered); err != nil {
		t.Error(err)
	}
	two.WaitItem("in", "id:"+second[:1]+"2")
	if err := two.Settle("in", "id:"+second[:1]+"2", sdk.Delivered); err != nil {
		t.Error(err)
	}
	two.WaitItem("in", "id:"+first)
}

// Session fields work in both directions. They come from the message's context or the port's
// group_id.
func TestMessagesCarryTheirSession(t *testing.T) {
	t.Parallel()
	b := newSessionBroker(t)
	for _, more := range []map[string]any{nil, {"group_id": "{{ftp.directory}}"}} {
		s := queuetest.OpenSink(t, b.properties(more))
		m := queuetest.Message(queuetest.NewID(t), "x")
		m.Context = map[string]string{"queue.group_id": "g", "queue.group_sequence": "7", "queue.reply_to_group_id": "answers", "ftp.directory": "out"}
		if err := s.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
	h := b.location(t, 2)
	groups := map[string]bool{}
	for _, item := range h.WaitItems("in", 2) {
		groups[item.Context["queue.group_id"]] = true
		if item.Context["queue.group_sequence"] != "7" || item.Context["queue.reply_to_group_id"] != "answers" {
			t.Errorf("context %v", item.Context)
		}
	}
	if !groups["g"] || !groups["out"] {
		t.Errorf("the messages belong to %v, want g and out", groups)
	}
}

// A broker without session support ignores the filter and would interleave messages.
func TestQueuesWithoutSessionsAreRefused(t *testing.T) {
	t.Parallel()
	b := newSessionBroker(t)
	examine := func(more map[string]any) string {
		more["allow_loss"] = true
		return queuetest.ProblemOf(adaptertest.Examine(t, queuetest.Adapter(), true, b.properties(more)))
	}
	if got := examine(map[string]any{}); !strings.Contains(got, "set the sessions property") {
		t.Errorf("without the property: %q", got)
	}
	if got := examine(map[string]any{"sessions": 2}); got != "" {
		t.Errorf("with the property: %q", got)
	}
	b.mu.Lock()
	b.plain = true
	b.mu.Unlock()
	if got := examine(map[string]any{"sessions": 2}); !strings.Contains(got, "does not use sessions") {
		t.Errorf("a queue without sessions: %q", got)
	}
	h := b.location(t, 1)
	if got := h.WaitBackingOff("in"); !strings.Contains(got, "does not use sessions") {
		t.Errorf("the location reports %q", got)
	}
}
