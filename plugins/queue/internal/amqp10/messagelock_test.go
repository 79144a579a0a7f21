package amqp10_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/amqp10"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// lockedQueue starts a Service Bus-style queue without sessions, holding n messages with
// one-second locks.
func lockedQueue(t *testing.T, n int) (*sessionBroker, *queuetest.AMQPLocation) {
	t.Helper()
	b := lockingBroker(t, n)
	return b, queuetest.StartAMQPLocation(t, adaptertest.Endpoint{Name: "in", Receive: true, Properties: b.properties(map[string]any{
		"allow_loss": true, "retry_delay": "50ms",
	})})
}

func lockingBroker(t *testing.T, n int) *sessionBroker {
	t.Helper()
	b := newSessionBroker(t)
	b.plain = true
	session := plainSession
	for i := range n {
		b.put(&amqp.Message{
			Properties:  &amqp.MessageProperties{MessageID: fmt.Sprint("m", i), GroupID: &session},
			Annotations: amqp.Annotations{"x-opt-locked-until": time.Now().Add(time.Second)},
			Data:        [][]byte{[]byte("x")},
		})
	}
	return b
}

func TestOrderWithoutSessionsIsReported(t *testing.T) {
	t.Parallel()
	properties := lockingBroker(t, 1).properties(map[string]any{"allow_loss": true})
	h := adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Ordered: true, Properties: properties})
	if note := h.WaitNote("in"); !strings.Contains(note, "set sessions") {
		t.Errorf("the location reports %q", note)
	}
}

func TestSearchLeavesNoLocks(t *testing.T) {
	t.Parallel()
	b := lockingBroker(t, 2)
	b.mu.Lock()
	b.keepsLocks = true
	b.mu.Unlock()
	servers, err := mq.ParseServers("amqp1://"+b.l.Addr().String(), "", time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	for search := range 2 {
		browser, err := amqp10.New(amqp10.Config{Servers: servers}).Shelf(t.Context(), "dead")
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if m, err := browser.Next(t.Context()); m == nil {
				t.Errorf("search %d missed a message: %v", search+1, err)
			}
		}
		browser.Close()
	}
}

func (b *sessionBroker) awaitRenewals(t *testing.T, more int) {
	t.Helper()
	b.mu.Lock()
	want := b.renewals + more
	b.mu.Unlock()
	await.Until(t, fmt.Sprint(more, " more renewals"), func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		return b.renewals >= want
	})
}

func TestMessageLocksAreRenewed(t *testing.T) {
	t.Parallel()
	b, h := lockedQueue(t, 3)
	h.WaitItems("in", 3)
	b.awaitRenewals(t, 6)
	for i := range 3 {
		if err := h.Settle("in", fmt.Sprint("id:m", i), sdk.Delivered); err != nil {
			t.Error(err)
		}
	}
	if n := b.left(); n != 0 {
		t.Errorf("the queue has %d messages left", n)
	}
}

// When one lock is lost, that message is redelivered under the same key. The others stay held.
func TestLostMessageLockRedeliversOneMessage(t *testing.T) {
	t.Parallel()
	b, h := lockedQueue(t, 3)
	h.WaitItems("in", 3)
	b.awaitRenewals(t, 3)
	b.loseMessage(1)
	b.awaitRenewals(t, 3) // includes the other locks in the same request
	for i := range 3 {
		key := fmt.Sprint("id:m", i)
		if i != 1 {
			if err := h.Settle("in", key, sdk.Delivered); err != nil {
				t.Errorf("%s, whose lock was kept: %v", key, err)
			}
			continue
		}
		await.Until(t, key+" to be settled under its new lock", func() bool { return h.Settle("in", key, sdk.Delivered) == nil })
	}
	await.Until(t, "the queue to be empty", func() bool { return b.left() == 0 })
	b.mu.Lock()
	defer b.mu.Unlock()
	if n := len(b.conns); n != 1 {
		t.Errorf("%d connections, want one: a lost lock affects only its message", n)
	}
}

// IBM MQ allows one session per connection, and an idle second consumer would take over a queue
// that serves only its first.
func TestReceiverUsesOneSessionAndOneLink(t *testing.T) {
	t.Parallel()
	for _, settlesFirst := range []bool{false, true} {
		b := newSessionBroker(t)
		b.mu.Lock()
		b.plain, b.oneSession, b.settlesFirst = true, true, settlesFirst
		b.mu.Unlock()
		session := plainSession
		b.put(&amqp.Message{Properties: &amqp.MessageProperties{MessageID: "m", GroupID: &session}, Data: [][]byte{[]byte("x")}})
		at := b.properties(map[string]any{"dead_letter_queue": "dead"})
		if problem := queuetest.ProblemOf(adaptertest.Examine(t, queuetest.Adapter(), true, at)); problem != "" {
			t.Errorf("validate --live: %s", problem)
		}
		adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: at}).WaitItems("in", 1)
		await.Until(t, "exactly one link to be left", func() bool {
			b.mu.Lock()
			defer b.mu.Unlock()
			links := 0
			for _, c := range b.conns {
				links += len(c.links)
			}
			return links == 1
		})
	}
}
