package exchange

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// While a port is unreachable, the waits between trials double up to longestOutage. They
	// use up no attempt.
	firstOutage   = 500 * time.Millisecond
	longestOutage = 30 * time.Second
	// While no server is reached, the waits grow with the outage only, to this part of it: a broker
	// that was away for half a minute is noticed within a second or two. Partners' servers are left
	// alone for longer, because they may count failed logins.
	outagePart = 20
	// maxFailures is how many sends in a row may fail, of any messages, before the port
	// counts as down: further sends would only use up the messages' attempts.
	maxFailures = 5
)

// breaker is the circuit breaker of a send port (Nygard, Release It!, 2007). While the port
// is down, a single message at a time is sent as a trial, with growing pauses; the other
// messages wait and keep their attempts.
type breaker struct {
	// shut returns why nothing may be sent now although the port may be up, because of an
	// order or the timetable, and until when; a zero time means unknown. Nil: never shut.
	shut func(now time.Time) (why string, until time.Time)

	// backupAfter returns how long messages wait for a port that is down; nil or 0: without limit.
	backupAfter func() time.Duration

	mu        sync.Mutex
	removed   bool          // the port is not deployed any more
	changed   chan struct{} // closed and replaced whenever the breaker changes
	down      bool
	downSince time.Time
	retryAt   time.Time // when the next trial may begin
	trial     bool      // a trial is under way
	trialAt   time.Time // when the last trial began
	outages   int
	failures  int // failures in a row
	waiting   int
}

func newBreaker(shut func(time.Time) (string, time.Time)) *breaker {
	return &breaker{shut: shut, changed: make(chan struct{})}
}

// longestWait bounds the wait before the next look at a port that is shut or on trial.
const longestWait = time.Minute

var (
	// errOutage means that the port has been down for longer than backup_after.
	errOutage = errors.New("the port is down")
	// errPortChanged means that a deployment has removed the port that a message was waiting for.
	errPortChanged = errors.New("the port was removed")
)

// wait returns nil when a message may be sent; the caller must then report the result. It fails
// with errHalted when stop is closed.
func (b *breaker) wait(ctx context.Context, stop <-chan struct{}) error {
	if b.passesNow(time.Now()) {
		return nil
	}
	b.mu.Lock()
	b.waiting++
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		b.waiting--
		b.mu.Unlock()
	}()
	for {
		wait, changed, ok := b.try(time.Now())
		if ok {
			return nil
		}
		wait, err := b.limit(wait, time.Now())
		if err != nil {
			return err
		}
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-changed:
		case <-stop:
			timer.Stop()
			return errHalted
		case <-ctx.Done():
			timer.Stop()
			return ctx.Err()
		}
		timer.Stop()
	}
}

// limit shortens a wait to the time when messages go to the backup port, or says why to stop waiting.
func (b *breaker) limit(wait time.Duration, now time.Time) (time.Duration, error) {
	var after time.Duration
	if b.backupAfter != nil {
		after = b.backupAfter()
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	left := b.downSince.Add(after).Sub(now)
	switch {
	case b.removed:
		return 0, errPortChanged
	case !b.down || after == 0:
		return wait, nil
	case left <= 0:
		return 0, errOutage
	}
	return min(wait, left), nil
}

// cancelTrial takes the place of report for a send that did not reach the port.
func (b *breaker) cancelTrial() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.trial = false
	b.signalLocked()
}

// reset closes the breaker, because the port's settings have changed.
func (b *breaker) reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.down, b.failures, b.outages = false, 0, 0
	b.signalLocked()
}

// remove ends the waits for a port that is not deployed any more.
func (b *breaker) remove() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.removed = true
	b.signalLocked()
}

func (b *breaker) try(now time.Time) (wait time.Duration, changed <-chan struct{}, ok bool) {
	if b.shut != nil {
		if why, until := b.shut(now); why != "" {
			b.mu.Lock()
			defer b.mu.Unlock()
			wait = longestWait
			if !until.IsZero() {
				wait = min(max(until.Sub(now), time.Millisecond), longestWait)
			}
			return wait, b.changed, false
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case !b.down:
		return 0, nil, true
	case b.trial:
		return longestWait, b.changed, false // the trial's result wakes the waiting messages
	case now.Before(b.retryAt):
		return b.retryAt.Sub(now), b.changed, false
	}
	b.trial, b.trialAt = true, now
	return 0, nil, true
}

// report records the result of a send that wait had allowed.
func (b *breaker) report(err error, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	kind := kindOf(err)
	away := errors.Is(err, ErrInterrupted) || kind == adapterpb.Error_DISCONNECTED
	switch {
	case err != nil && b.down && !b.trial:
		// The send began before the port was known to be down. Sends that fail together
		// count as one outage: each of them would otherwise double the wait.
		return
	case err == nil && !b.down && b.failures == 0 && b.outages == 0:
		return // as nearly always; nobody waits for a change
	case err == nil || kind == adapterpb.Error_PERMANENT || kind == adapterpb.Error_GONE || kind == adapterpb.Error_BUSY:
		// The port has answered, even if it refused the message.
		b.down, b.failures, b.outages = false, 0, 0
	case away || b.failures+1 >= maxFailures:
		if !b.down {
			b.downSince, b.trialAt = now, now
		}
		wait := outageDelay(b.outages)
		if errors.Is(err, ErrInterrupted) || errors.As(err, new(*unreachedError)) {
			wait = min(wait, max(firstOutage, now.Sub(b.downSince)/outagePart, now.Sub(b.trialAt)))
		}
		b.down, b.retryAt = true, now.Add(wait/2+rand.N(wait/2+1))
		b.outages++
	default:
		b.failures++
	}
	b.trial = false
	b.signalLocked()
}

// passesNow reports whether a message would be sent at once, and not as a trial.
func (b *breaker) passesNow(now time.Time) bool {
	if b.shut != nil {
		if why, _ := b.shut(now); why != "" {
			return false
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return !b.down
}

// wake makes the waiting messages check again whether they may be sent.
func (b *breaker) wake() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.signalLocked()
}

func (b *breaker) signalLocked() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// state returns whether the port is down, since when, when the next trial is due, and how
// many messages wait.
func (b *breaker) state() (down bool, since, again time.Time, waiting int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.down, b.downSince, b.retryAt, b.waiting
}

func outageDelay(n int) time.Duration {
	return pause.Doubling(firstOutage, longestOutage, n)
}
