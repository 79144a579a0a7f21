package amqp10_test

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// newRabbit3 returns a peer that, like RabbitMQ 3.13 over AMQP 1.0, reads at most one message
// per connection during a memory alarm. Earlier versions never stop reading.
func newRabbit3(t *testing.T) *sessionBroker {
	b := newSessionBroker(t)
	b.plain, b.rabbit = true, "3.13.7"
	return b
}

// Messages in flight to a broker that stops reading are not in doubt, and arrive once.
func TestSendWaitsForBlockedRabbit3(t *testing.T) {
	t.Parallel()
	b := newRabbit3(t)
	s := queuetest.OpenSink(t, b.properties(map[string]any{"timeout": "500ms", "allow_loss": true}))
	defer s.Close()
	b.raiseAlarm()
	sent := queuetest.StartTraffic(t.Context(), t, s, true)
	sent.AwaitRefusal()
	b.clearAlarm()
	if confirmed := len(sent.End()); b.left() != confirmed {
		t.Errorf("%d messages were confirmed, %d are in the queue", confirmed, b.left())
	}
}

// RabbitMQ has been seen to leave a request unanswered forever while still sending heartbeats,
// which stalled the port.
func TestPortReplacesUnresponsiveConnection(t *testing.T) {
	t.Parallel()
	b := newRabbit3(t)
	s := queuetest.OpenSink(t, b.properties(map[string]any{"timeout": "500ms", "allow_loss": true}))
	defer s.Close()
	send := func() error {
		err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "one"))
		if err != nil && !sdk.IsDisconnected(err) {
			t.Errorf("got %v, want a Disconnected error", err)
		}
		return err
	}
	await.Success(t, await.Limit, send) // connecting may exceed the short timeout
	b.mu.Lock()
	for _, c := range b.conns {
		c.neverBegins = true
		b.wg.Go(c.beat)
	}
	b.mu.Unlock()
	await.Until(t, "the port to notice", func() bool { return send() != nil })
	await.Until(t, "the port to send again", func() bool { return send() == nil })
}

func TestUnconfirmedSessionEndDoesNotFailASend(t *testing.T) {
	t.Parallel()
	b := newRabbit3(t)
	s := queuetest.OpenSink(t, b.properties(map[string]any{"timeout": "20s", "allow_loss": true}))
	defer s.Close()
	// The main session and the first check come with the connection. Each later check ends a session.
	await.Until(t, "two more checks of the queue", func() bool {
		if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "one")); err != nil {
			t.Fatal(err)
		}
		b.mu.Lock()
		defer b.mu.Unlock()
		b.conns[0].neverEnds = true
		return b.conns[0].sessions >= 4
	})
}
