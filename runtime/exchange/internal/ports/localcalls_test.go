package ports

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// manualHandler serves the port "out", which has two slots, and answers when the test says so.
type manualHandler struct {
	local    *Local
	sends    chan *adapterpb.Send
	exited   chan struct{}
	answered chan Result
}

func newManualHandler() *manualHandler {
	h := &manualHandler{local: NewLocal(), sends: make(chan *adapterpb.Send, 8), exited: make(chan struct{}), answered: make(chan Result, 8)}
	h.local.Attach(h, "out", Limits{MaxInFlight: 2})
	return h
}

func (h *manualHandler) Done() <-chan struct{} { return h.exited }
func (h *manualHandler) Answered(r Result)     { h.answered <- r }

func (h *manualHandler) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	h.sends <- m.GetSend()
	return nil
}

func (h *manualHandler) answer(s *adapterpb.Send) {
	sent := &adapterpb.Sent{Call: s.GetCall(), Written: s.GetMessage().GetId()}
	h.local.Handle(h, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Sent{Sent: sent}})
	synctest.Wait()
}

func (h *manualHandler) call(ctx context.Context, ids ...string) <-chan []Result {
	var batch []Request
	for _, id := range ids {
		batch = append(batch, Request{Port: "out", Message: &Message{Id: id}, Waiter: h})
	}
	results := make(chan []Result, 1)
	go func() { results <- h.local.CallBatch(ctx, batch) }()
	synctest.Wait()
	return results
}

func TestBatchKeepsToTheSlotsAndAnswersEachCallOnce(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := newManualHandler()
		results := h.call(t.Context(), "a", "b", "c")
		if len(h.sends) != 2 {
			t.Fatalf("the handler has %d sends, want 2", len(h.sends))
		}
		unanswered := (<-h.sends).GetMessage().GetId()
		for range 2 {
			send := <-h.sends
			id := send.GetMessage().GetId()
			h.answer(send)
			if got := <-h.answered; got.Reply.Written != id {
				t.Errorf("the waiter got %+v, want the answer for %s", got, id)
			}
		}
		close(h.exited)
		got := <-results
		for i, id := range []string{"a", "b", "c"} {
			ok := got[i].Reply.Written == id
			if id == unanswered {
				ok = errors.Is(got[i].Err, ErrInterrupted)
			}
			if !ok {
				t.Errorf("got %+v, want only %s interrupted", got, unanswered)
			}
		}
		if len(h.answered) != 1 || len(h.local.messageLocks)+len(h.local.calls) != 0 {
			t.Errorf("got %d more answers, locks %v and calls %v, want one and none", len(h.answered), h.local.messageLocks, h.local.calls)
		}
	})
}

func TestAbandonedBatchKeepsItsMessagesLocked(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := newManualHandler()
		ctx, cancel := context.WithCancel(t.Context())
		abandoned := h.call(ctx, "a", "b")
		first, second := <-h.sends, <-h.sends
		if first.GetMessage().GetId() != "a" {
			first, second = second, first
		}
		h.answer(second)
		cancel()
		if got := <-abandoned; !errors.Is(got[0].Err, ErrInterrupted) || got[1].Err != nil {
			t.Errorf("got %+v, want only the first call interrupted", got)
		}
		again := h.call(t.Context(), "a")
		if len(h.sends) != 0 {
			t.Fatal("two attempts of one message overlap")
		}
		h.answer(first)
		h.answer(<-h.sends)
		if got := <-again; got[0].Err != nil || len(h.answered) != 3 {
			t.Errorf("got %+v and %d answers, want success and 3", got, len(h.answered))
		}
		h.local.Wait()
	})
}
