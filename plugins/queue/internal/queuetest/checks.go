package queuetest

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// OpenChecker opens a send port that is closed when the test ends.
func OpenChecker(t *testing.T, properties map[string]any) sdk.ConnectionChecker {
	t.Helper()
	s := OpenSink(t, properties)
	t.Cleanup(func() { s.Close() })
	return s.(sdk.ConnectionChecker)
}

// AwaitCheck waits until the port's connection check passes.
func AwaitCheck(t *testing.T, s sdk.ConnectionChecker) {
	t.Helper()
	await.Until(t, "the connection check passes", func() bool { return s.CheckConnection(t.Context()) == nil })
}

// CheckOutage withholds the confirmation of a stored message until the send times out, and then until
// its connection breaks. stored counts the broker's messages.
func CheckOutage(t *testing.T, p *Proxy, properties map[string]any, stored func() int) {
	s := OpenChecker(t, properties)
	for i, end := range []func(){func() {}, p.Cut} {
		AwaitCheck(t, s)
		if err := s.Send(t.Context(), Message(NewID(t), "confirmed")); err != nil {
			t.Fatal(err)
		}
		p.DropReplies.Store(true)
		m, doneCh := Message(NewID(t), "unconfirmed"), make(chan error, 1)
		go func() { doneCh <- s.Send(t.Context(), m) }()
		await.Until(t, "the broker has both messages and no others", func() bool { return stored() == 2*(i+1) })
		end()
		if err := <-doneCh; !sdk.IsUnanswered(err) {
			t.Errorf("fault %d: got %v, want an unanswered error", i, err)
		}
		if i == 0 {
			ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
			if s.CheckConnection(ctx) == nil {
				t.Error("the check passed without an answer from the broker")
			}
			cancel()
		}
		p.DropReplies.Store(false)
	}
}

// CheckCapacity checks that a message larger than its queue is reported as too large. The sink
// must send to an empty queue that is limited to 1,000 bytes.
func CheckCapacity(t *testing.T, s sdk.Sink) {
	t.Helper()
	if err := s.Send(t.Context(), Message(NewID(t), strings.Repeat("x", 1001))); !sdk.IsTooLarge(err) {
		t.Errorf("got %v for a message that can never fit, want TooLarge", err)
	}
	if err := s.Send(t.Context(), Message(NewID(t), "x")); err != nil {
		t.Error(err)
	}
}

// ProblemOf returns the first problem that `validate --live` would report, or "".
func ProblemOf(found *adapterpb.Examination) string {
	for _, s := range found.GetSteps() {
		if s.GetProblem() != "" {
			return s.GetProblem()
		}
	}
	return ""
}
