package queuetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// With returns the union of two sets of properties.
func With(base, more map[string]any) map[string]any {
	all := maps.Clone(base)
	maps.Copy(all, more)
	return all
}

// WantProblem checks that `validate --live` reports a problem with the text, or none if that is empty.
func WantProblem(t *testing.T, receive bool, properties map[string]any, text string) {
	t.Helper()
	got := ProblemOf(adaptertest.Examine(t, Adapter(), receive, properties))
	if (got == "") != (text == "") || !strings.Contains(got, text) {
		t.Fatalf("validation found %q, want %q", got, text)
	}
}

// RoundTrip validates a port and a location of one empty queue, and passes messages through it. The
// location restarts before it settles them. It never settles another program's message.
func RoundTrip(t *testing.T, port, location map[string]any) {
	WantProblem(t, false, port, "")
	s := OpenSink(t, port)
	defer s.Close()
	pending := map[string]bool{}
	send := func(size int) {
		id := NewID(t)
		body := id + strings.Repeat("ü", size/2)
		pending[body] = true
		m := Message(id, body)
		if err := s.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		if address, answer := m.Answer(); !strings.HasPrefix(address, fmt.Sprint(port["broker"], ", ")) || answer == "" {
			t.Errorf("reported %q and %q, want the broker, the target and a confirmation", address, answer)
		}
	}
	for _, size := range []int{0, 1000, 100_000} {
		send(size)
	}
	WantProblem(t, true, location, "")
	h := startLocation(t, location)
	h.WaitItems("in", len(pending))
	h.Kill()
	settleAll(t, location, pending)
	send(0)
	settleAll(t, location, pending) // fails if a settled message returns
}

func startLocation(t *testing.T, properties map[string]any) *adaptertest.Handler {
	h := adaptertest.Start(t, Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: properties, MaxInFlight: 16})
	h.SetTimeout(2 * await.Limit)
	return h
}

// settleAll expects exactly the pending bodies, and removes them.
func settleAll(t *testing.T, location map[string]any, pending map[string]bool) {
	t.Helper()
	h := startLocation(t, location)
	defer h.Kill()
	items := h.WaitItems("in", len(pending))
	for _, it := range items {
		content, err := h.Take("in", it.Key)
		if err != nil {
			t.Fatal(err)
		}
		body := string(content.Parts[0].Content)
		if !pending[body] {
			t.Fatalf("message %s is damaged, repeated or from another program", it.Key)
		}
		delete(pending, body)
	}
	var wg sync.WaitGroup // Kafka settles a message only after all earlier ones
	for _, it := range items {
		wg.Go(func() {
			if err := h.Settle("in", it.Key, sdk.Delivered); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
}

// CheckResume suspends a message of an empty queue, and then resumes and settles it.
func CheckResume(t *testing.T, port, location map[string]any) {
	s := OpenSink(t, port)
	defer s.Close()
	if err := s.Send(t.Context(), Message(NewID(t), "x")); err != nil {
		t.Fatal(err)
	}
	h := startLocation(t, location)
	defer h.Kill()
	key := h.WaitItems("in", 1)[0].Key
	if err := errors.Join(h.Suspend("in", key, "test"), h.Recall("in", key)); err != nil {
		t.Fatal(err)
	}
	h.WaitItem("in", key)
	if err := h.Settle("in", key, sdk.Delivered); err != nil {
		t.Fatal(err)
	}
}

// CheckBacklog checks that a location of an empty queue may count its messages.
func CheckBacklog(t *testing.T, location map[string]any) {
	s := OpenSource(t, location)
	defer s.Close()
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	wg.Go(func() {
		if err := s.Run(ctx, nil); err != nil {
			t.Error(err)
		}
	})
	await.Success(t, WaitTimeout, func() error {
		_, err := s.(sdk.BacklogCounter).Backlog(ctx)
		return err
	})
}
