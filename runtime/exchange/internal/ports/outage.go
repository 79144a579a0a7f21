package ports

import (
	"math/rand/v2"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// While a port is down, the delay between trials doubles up to maxOutageDelay.
	minOutageDelay = 500 * time.Millisecond
	maxOutageDelay = 30 * time.Second
	// While no server is reached, the delay is at most the outage's duration divided by this number. A
	// server that responds gets the full backoff, because it may count failed logins.
	outageDelayDivisor = 20
	// untriedSpeedup shortens that delay for new messages, if the server answers with errors.
	untriedSpeedup = 10
	// maxRepeatDelay limits the delay between trials with messages that have used an attempt.
	maxRepeatDelay = 5 * time.Minute
)

// OutageDelay returns the delay after n consecutive failures.
func OutageDelay(n int) time.Duration { return pause.Doubling(minOutageDelay, maxOutageDelay, n) }

// outage schedules the trials of a port that is down. The zero value means that the port is up.
type outage struct {
	cause   result // of the latest trial
	since   time.Time
	trials  int
	trialAt time.Time // when the latest trial began
	// The next trial may begin at untriedAt with a new message, and at retryAt with one that has failed.
	untriedAt, retryAt time.Time
	// A message that has used an attempt also waits for repeatAt, so that the attempts outlast the outage.
	// For its last attempt it waits for lastAt, which lets the other messages go first.
	repeatAt, lastAt time.Time

	// checkAt is when the next connection check is due if the port is idle.
	checkAt time.Time
	// checkFailed means that the connection check detects this outage, so it can also end it.
	checkFailed bool
	// declaredFixed means that an operator has started the port since its last failure.
	declaredFixed bool
	// inherited means that the port was failing for an earlier owner, and has not been tried since. It is
	// checked like a port that is down, but its messages do not wait.
	inherited bool
}

func (o *outage) isDown() bool { return o.cause != delivered }

func (o *outage) mayBeDown() bool { return o.isDown() || o.inherited }

// nextTrial returns when a message may try the port.
func (o *outage) nextTrial(a *Attempts, p *Policy) time.Time {
	switch {
	case !a.HasFailed():
		return o.untriedAt
	case a.counted > 0 && a.isLast(p) && o.lastAt.After(o.retryAt):
		return o.lastAt
	case a.counted > 0 && o.repeatAt.After(o.retryAt):
		return o.repeatAt
	}
	return o.retryAt
}

// extend starts or prolongs the outage after a failure that a has not recorded yet.
func (o *outage) extend(a *Attempts, err error, p *Policy, now time.Time) {
	if !o.isDown() {
		o.since = now
		o.trialAt = now
	}
	o.cause = resultOf(err)
	o.checkFailed = o.cause == unreachable || ToWire(err).GetCheck() == adapterpb.Error_CHECK_FAILED
	o.declaredFixed = false
	o.checkAt = now.Add(IdleCheckInterval)
	slow := OutageDelay(o.trials)
	quick := min(slow, max(minOutageDelay, now.Sub(o.since)/outageDelayDivisor, now.Sub(o.trialAt)))
	if isUnreached(err) {
		slow = quick
	}
	after := func(d time.Duration) time.Time { return now.Add(d/2 + rand.N(d/2+1)) }
	o.retryAt = after(slow)
	o.trials++

	switch {
	case o.cause == unreachable:
		o.untriedAt = o.retryAt
	case a.counted > 0 && o.cause != unavailable && !p.HasFallback():
		o.repeatAt = now.Add(min(p.Interval, maxRepeatDelay))
		o.lastAt = o.repeatAt.Add(min(p.Interval, maxOutageDelay))
	case a.HasFailed(), o.cause == unavailable && o.trials == 1:
		// This message may be at fault, so a new one need not wait.
	case o.cause != failed:
		o.untriedAt = o.retryAt
	case p.SuspendInDoubt: // each failed trial may need an operator
		o.untriedAt = after(quick)
	default:
		o.untriedAt = after(quick / untriedSpeedup)
	}
}
