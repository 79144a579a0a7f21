package amqp10_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// refusal builds the AMQP 1.0 error for a rejected message or a detached link.
func refusal(condition, text string) described {
	return described{0x1d, []any{symbol(condition), text}}
}

func rejected(condition, text string) *described {
	return &described{0x25, []any{refusal(condition, text)}}
}

// A message that the broker refuses is never in doubt: the port waits, or the message is
// suspended. The port resumes once the broker accepts messages again.
func TestRefusedMessageIsNotInDoubt(t *testing.T) {
	t.Parallel()
	full := refusal("amqp:resource-limit-exceeded", "no room")
	for name, c := range map[string]struct {
		script  func(b *sessionBroker)
		is      func(error) bool
		counted bool // the message may have arrived
	}{
		"no credit for the link":       {func(b *sessionBroker) { b.credit = 0 }, sdk.IsDisconnected, false},
		"no room in the session":       {func(b *sessionBroker) { b.window = 0 }, sdk.IsDisconnected, false}, // RabbitMQ 4 with an alarm
		"released":                     {func(b *sessionBroker) { b.outcome = &described{0x26, []any{}} }, sdk.IsDisconnected, false},
		"modified":                     {func(b *sessionBroker) { b.outcome = &described{0x27, []any{true}} }, sdk.IsDisconnected, false}, // Artemis, full
		"modified, undeliverable":      {func(b *sessionBroker) { b.outcome = &described{0x27, []any{true, true}} }, sdk.IsPermanent, false},
		"rejected without a reason":    {func(b *sessionBroker) { b.outcome = &described{0x25, []any{}} }, sdk.IsDisconnected, false}, // RabbitMQ 4, full
		"rejected, no room":            {func(b *sessionBroker) { b.outcome = &described{0x25, []any{full}} }, sdk.IsDisconnected, false},
		"rejected by a busy server":    {func(b *sessionBroker) { b.outcome = rejected("com.microsoft:server-busy", "") }, sdk.IsDisconnected, false},
		"rejected by a full Artemis":   {func(b *sessionBroker) { b.outcome = rejected("failed", `Address "orders" is full.`) }, sdk.IsDisconnected, false},
		"rejected as invalid":          {func(b *sessionBroker) { b.outcome = rejected("amqp:invalid-field", "") }, sdk.IsPermanent, false},
		"rejected after a timeout":     {func(b *sessionBroker) { b.outcome = rejected("com.microsoft:timeout", "") }, nil, true},
		"the link ends with no answer": {func(b *sessionBroker) { b.detach = &full }, nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newSessionBroker(t)
			c.script(b)
			timeout := queuetest.WaitTimeout
			if b.credit == 0 || b.window == 0 { // only these sends end by timing out
				timeout = 500 * time.Millisecond
			}
			s := queuetest.OpenSink(t, b.properties(map[string]any{"timeout": timeout.String()}))
			defer s.Close()
			err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "refused"))
			if err == nil || c.is != nil && !c.is(err) || c.counted && (sdk.IsDisconnected(err) || sdk.IsPermanent(err) || sdk.IsBusy(err)) {
				t.Errorf("got error %v", err)
			}
			if n := b.left(); n != 0 {
				t.Errorf("the queue has %d messages", n)
			}
			b.acceptAll()
			unconfirmed := 0 // sends whose confirmation missed the short timeout
			await.Until(t, "the port to send again", func() bool {
				err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "taken"))
				if errors.Is(err, context.DeadlineExceeded) && !sdk.IsDisconnected(err) {
					unconfirmed++
				}
				return err == nil
			})
			if n := b.left(); n < 1 || n > 1+unconfirmed {
				t.Errorf("the queue has %d messages, want 1 and at most %d unconfirmed ones", n, unconfirmed)
			}
		})
	}
}

// A link that the broker detached while idle must not cost the next message an attempt.
func TestDetachedIdleLinkIsDisconnected(t *testing.T) {
	t.Parallel()
	b := newSessionBroker(t)
	s := queuetest.OpenSink(t, b.properties(nil))
	defer s.Close()
	if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "first")); err != nil {
		t.Fatal(err)
	}
	b.detachAll("amqp:link:detach-forced", "The link was idle.")
	id := queuetest.NewID(t)
	await.Until(t, "the next message to be sent", func() bool {
		err := s.Send(t.Context(), queuetest.Message(id, "second"))
		if err != nil && !sdk.IsDisconnected(err) {
			t.Errorf("got %v, want a Disconnected error", err)
		}
		return err == nil
	})
	if n := b.left(); n != 2 {
		t.Errorf("the queue has %d messages, want 2", n)
	}
}
