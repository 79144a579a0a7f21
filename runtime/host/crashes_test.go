package host

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/handler"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

var errCrash = errors.New("exit status 2")

// fragileProcess crashes on messages whose ID starts with "bad", at the end of the send.
type fragileProcess struct {
	*fakeProcess
	sendTime time.Duration
}

func (p fragileProcess) Send(ctx context.Context, m *adapterpb.ToAdapter) error {
	go func() {
		select {
		case <-p.done:
			return
		case <-time.After(p.sendTime):
		}
		confirms := m.GetSettle().GetVerdict() == adapterpb.Verdict_VERDICT_DELIVERED
		if m.GetProbe() != nil || confirms || strings.HasPrefix(m.GetSend().GetMessage().GetId(), "bad") {
			p.end(errCrash)
			return
		}
		p.fakeProcess.Send(ctx, m)
	}()
	return nil
}

type fragileHost struct {
	*Host
	*failures
	launcher launcher
	exits    atomic.Int64
}

func startFragile(t *testing.T, sendTime time.Duration) *fragileHost {
	h := &fragileHost{}
	start := func(ctx context.Context, _ []Endpoint, receive func(*adapterpb.FromAdapter)) (Process, error) {
		p, err := h.launcher.launch(ctx, nil, receive)
		return fragileProcess{p.(*fakeProcess), sendTime}, err
	}
	h.Host, h.failures = startWith(&h.launcher, func(cfg *Config) {
		cfg.Exited = func(error) { h.exits.Add(1) }
		cfg.Handlers = []Handler{{Adapter: "erp", Start: start, Endpoints: []Endpoint{{Name: "out", MaxInFlight: 16}}}}
	})
	t.Cleanup(func() { h.Kill() })
	synctest.Wait()
	return h
}

func (h *fragileHost) call(op exchange.Op, id string) error {
	_, err := h.cfg.Ports.Call(context.Background(), exchange.Request{Op: op, Port: "out", Message: &exchange.Message{Id: id}})
	return err
}

// retry repeats a call for as long as its failures cost no attempt.
func (h *fragileHost) retry(op exchange.Op, id string) (err error) {
	for range 1000 {
		err = h.call(op, id)
		if !errors.Is(err, exchange.ErrInterrupted) && !exchange.ToWire(err).GetUnreached() {
			break
		}
		time.Sleep(time.Second)
	}
	return err
}

// interrupt ends the process while it sends a message, and waits for the next process.
func (h *fragileHost) interrupt(id string, cause error) {
	go h.call(exchange.OpSend, id)
	synctest.Wait()
	h.launcher.last().end(cause)
	time.Sleep(2 * maxBackoff)
}

func TestOnlyCrashingMessagesFail(t *testing.T) {
	for _, sendTime := range []time.Duration{time.Millisecond, 20 * time.Second} {
		race.Synctest(t, func(t *testing.T) {
			h := startFragile(t, sendTime)
			var senders sync.WaitGroup
			for i := range 20 {
				senders.Go(func() {
					if err := h.retry(exchange.OpSend, fmt.Sprint("good", i)); err != nil {
						t.Errorf("good message: %v", err)
					}
				})
				senders.Go(func() {
					err := exchange.ToWire(h.retry(exchange.OpSend, fmt.Sprint("bad", i)))
					if err.GetKind() != adapterpb.Error_PERMANENT || !strings.Contains(err.GetText(), errCrash.Error()) {
						t.Errorf("bad message: got %v, want a permanent error with the cause", err)
					}
				})
			}
			senders.Wait()
			if told := h.reasons(); len(told) > 0 {
				t.Errorf("the host failed: %q", told)
			}
		})
	}
}

func TestResumedMessageGetsNewTries(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Millisecond)
		for _, want := range []int64{3, 6} {
			h.retry(exchange.OpSend, "bad")
			if got := h.exits.Load(); got != want {
				t.Errorf("%d exits, want %d", got, want)
			}
		}
	})
}

func TestCrashingProbeIsSkipped(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Millisecond)
		for range 2 {
			if err := h.retry(exchange.OpProbe, "bad"); err != nil || h.exits.Load() != 3 {
				t.Errorf("error %v after %d exits, want an answer after 3", err, h.exits.Load())
			}
		}
	})
}

func TestExitCountsOnceItsMessagesSucceed(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Millisecond)
		for want, id := range []string{"first", "second"} {
			h.interrupt(id, errors.New("signal: killed"))
			if err := h.call(exchange.OpSend, id); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			if told := h.reasons(); len(told) != want {
				t.Errorf("failures after the %s kill: %q, want %d", id, told, want)
			}
		}
	})
}

func TestLostLeaseIsNotChargedToMessage(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Millisecond)
		for range 3 {
			h.interrupt("good", handler.ErrLeaseEnded)
		}
		if err := h.call(exchange.OpSend, "good"); err != nil {
			t.Error(err)
		}
	})
}

func TestMessageBehindSuspectIsNotInDoubt(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Millisecond)
		h.interrupt("bad", errCrash)
		go h.call(exchange.OpSend, "bad")
		synctest.Wait()
		if err := h.call(exchange.OpSend, "good"); !exchange.ToWire(err).GetUnreached() {
			t.Errorf("got %v, want an error that rules out an arrival", err)
		}
	})
}

func TestSlowSuspectDoesNotBlockOthers(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Minute)
		h.interrupt("slow", errCrash)
		go h.call(exchange.OpSend, "slow")
		synctest.Wait()
		began := time.Now() // simulated
		if err := h.call(exchange.OpSend, "other"); err != nil || time.Since(began) > time.Minute+2*time.Second {
			t.Errorf("error %v after %v, want a delay of at most 2s", err, time.Since(began))
		}
	})
}

func TestIsolationEndsWhileSuspectIsInFlight(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Minute)
		h.interrupt("slow", errCrash)
		go h.call(exchange.OpSend, "slow")
		time.Sleep(2 * time.Second)
		began := time.Now()
		if err := h.call(exchange.OpSend, "other"); err != nil || time.Since(began) > time.Minute {
			t.Errorf("error %v after %v, want no delay", err, time.Since(began))
		}
	})
}

func TestEndlessChargedExitsBackOffAndCount(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Millisecond)
		for i := range 600 { // like a message without an ID, which is new after each exit
			h.call(exchange.OpSend, fmt.Sprint("bad", i))
			time.Sleep(time.Second)
		}
		if exits, told := h.exits.Load(), h.reasons(); exits > 60 || len(told) != 1 {
			t.Errorf("%d exits, failures %q; want a backoff and one failure", exits, told)
		}
		time.Sleep(maxBackoff)
		if s := h.States()[0]; s.State != "running" || !s.CrashLoop {
			t.Errorf("state %+v, want a crash loop that outlasts the restart", s)
		}
		time.Sleep(steadyAfter)
		if s := h.States()[0]; s.CrashLoop || s.Failure != "" || !s.Proven {
			t.Errorf("state %+v after a steady run", s)
		}
	})
}

func TestRefusingCopiesOfAMessageWithoutIDIsNoProgress(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Millisecond)
		offer := &adapterpb.Offer{Item: &adapterpb.Item{Key: oncekey.New("content")}}
		for i := 0; i < 60 && len(h.reasons()) == 0; i++ {
			h.runners[0].current().link.Observe(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: offer}})
			h.call(exchange.OpSend, fmt.Sprint("bad", i/4)) // three exits and a refusal for each copy
			time.Sleep(time.Second)
		}
		if len(h.reasons()) == 0 {
			t.Errorf("%d exits were all excused", h.exits.Load())
		}
	})
}

func TestUnsettledMessageWithoutIDIsHeldAndReported(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Millisecond)
		settle := func(v adapterpb.Verdict) error {
			m := &adapterpb.Settle{Location: "in", Key: oncekey.New("content"), Verdict: v}
			return h.runners[0].current().link.Send(t.Context(), &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Settle{Settle: m}})
		}
		for range 4 { // three exits and a refusal
			settle(adapterpb.Verdict_VERDICT_DELIVERED)
			time.Sleep(time.Second)
		}
		if settle(adapterpb.Verdict_VERDICT_RETRY) == nil {
			t.Error("the broker was asked to redeliver the message")
		}
		time.Sleep(2 * time.Hour)
		if got := h.Warnings(); len(got) != 1 {
			t.Errorf("warnings %v, want one about the item", got)
		}
	})
}

func TestExplicitReadsFollowCrashesAndRepeatedKills(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := startFragile(t, time.Millisecond)
		for _, step := range []struct {
			after time.Duration
			cause error
			want  bool
		}{
			{time.Hour, handler.ErrMemory, false},
			{time.Hour, &handler.ExitError{Code: 2}, true},
			{time.Hour, handler.ErrNotAnswering, false},
			{time.Second, handler.ErrMemory, true},
		} {
			time.Sleep(step.after)
			h.launcher.last().end(step.cause)
			synctest.Wait()
			if got := h.runners[0].explicitReads.Load(); got != step.want {
				t.Errorf("%+v: explicit reads are %v", step, got)
			}
		}
	})
}
