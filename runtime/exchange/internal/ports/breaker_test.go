package ports

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Regression test: a handler that died with seven sends in flight caused a 30-second backoff,
// although it was back after a third of a second.
func TestConcurrentFailuresCountAsOneOutage(t *testing.T) {
	a := &Attempts{}
	g := newBreaker(func() *Policy { return &Policy{} })
	now := time.Now()
	for range 7 {
		g.Report(a, ErrInterrupted, now)
	}
	if again := g.outage.retryAt; again.Sub(now) > minOutageDelay {
		t.Errorf("the port is tried again after %v, want %v at most", again.Sub(now), minOutageDelay)
	}
	// Each failed trial counts as another outage.
	for n := 1; n < 4; n++ {
		again := g.outage.retryAt
		if !g.Admit(a, again) {
			t.Fatal("no trial was allowed when one was due")
		}
		g.Report(a, ErrInterrupted, again)
		next := g.outage.retryAt
		if wait := next.Sub(again); wait < minOutageDelay/2 || wait > minOutageDelay {
			t.Errorf("after %d failed trials %v, want up to %v", n, wait, minOutageDelay)
		}
	}
}

// tryFor fails every trial during an outage, and returns the number of trials and the last delay.
func tryFor(t *testing.T, outage time.Duration, err error) (trials int, last time.Duration) {
	t.Helper()
	a := &Attempts{}
	b, began := newBreaker(func() *Policy { return &Policy{} }), time.Now()
	for now := began; now.Sub(began) < outage; trials++ {
		b.Report(a, err, now)
		again := b.outage.retryAt
		last, now = again.Sub(now), again
		if !b.Admit(a, now) {
			t.Fatal("no trial was allowed when one was due")
		}
	}
	return trials, last
}

// A broker that returns after 30 seconds is noticed quickly. A partner's server that rejects the
// login is retried less often.
func TestBackoffDependsOnWhetherServerWasReached(t *testing.T) {
	refused := &AdapterError{adapterpb.Error_DISCONNECTED, "login refused"}
	if trials, last := tryFor(t, 2*time.Minute, refused); trials > 15 || last < maxOutageDelay/2 {
		t.Errorf("%d logins in two minutes, the last after %v", trials, last)
	}
	for _, away := range []error{ErrInterrupted, Unreachable("no connection"), ErrorOf(ToWire(Unreachable("on another node")))} {
		if _, last := tryFor(t, 30*time.Second, away); last > 2*time.Second {
			t.Errorf("%v: after half a minute the port waits for %v", away, last)
		}
		if trials, last := tryFor(t, time.Hour, away); trials > 500 || last < maxOutageDelay/2 {
			t.Errorf("%v: %d trials in an hour, the last after %v", away, trials, last)
		}
	}
}

// A slow trial, such as one with large content, is followed by an equally long pause.
func TestTrialsUseAtMostHalfTheTime(t *testing.T) {
	a := &Attempts{}
	b, now := newBreaker(func() *Policy { return &Policy{} }), time.Now()
	for range 5 { // let the backoff grow
		b.Report(a, ErrInterrupted, now)
		now = b.outage.retryAt
		b.Admit(a, now)
	}
	const took = 4 * time.Second
	b.Report(a, ErrInterrupted, now.Add(took))
	if again := b.outage.retryAt; again.Sub(now.Add(took)) < took/2 {
		t.Errorf("a trial of %v is followed by a pause of %v", took, again.Sub(now.Add(took)))
	}
}

// Admit reports whether Begin has started a send.
func (b *Breaker) Admit(a *Attempts, now time.Time) bool {
	turn := b.Begin(a, now)
	return turn.Wait == 0 && turn.Err == nil
}

func TestPausedLoginHasOnlyOneRetryTime(t *testing.T) {
	p := NewSet(map[string]Policy{"out": {}}).Get("out")
	p.Breaker.Report(&Attempts{}, ErrInterrupted, time.Now())
	for text, want := range map[string]bool{"connection refused": true, "530; logins are paused until 12:00:00 UTC": false} {
		p.lastError = reasons.OfFailure("", "", text)
		if got := !p.State("out").RetryAt.IsZero(); got != want {
			t.Errorf("%q: has a retry time: got %v, want %v", text, got, want)
		}
	}
}

func TestTrialCountsAsWaiting(t *testing.T) {
	p := NewSet(map[string]Policy{"out": {}}).Get("out")
	a := &Attempts{}
	p.Breaker.Report(a, ErrInterrupted, time.Now())
	p.Breaker.Admit(a, p.Breaker.outage.retryAt)
	if got := p.State("out").Retrying; got != 1 {
		t.Errorf("during the trial: got %d, want 1", got)
	}
	p.Breaker.Report(a, ErrInterrupted, time.Now())
	if got := p.State("out").Retrying; got != 0 {
		t.Errorf("once its queue counts it again: got %d, want 0", got)
	}
}
