package ports

import (
	"errors"
	"time"
)

const (
	// maxBreakerWait is the longest that a message waits before it checks its port again.
	maxBreakerWait = time.Minute
	// A trial may delay the switch to a backup port by verdictWithin, and is checked at verdictInterval.
	verdictWithin   = 5 * time.Second
	verdictInterval = 100 * time.Millisecond
	// staleAfter is how long a trial may be overdue, for lack of messages, before the outage is in question.
	staleAfter = time.Second
)

var (
	// ErrOutage means that the port has been down for longer than backup_after.
	ErrOutage = errors.New("the port is down")
	// ErrRemoved means that a deployment has removed the port that a message was waiting for.
	ErrRemoved = errors.New("the port was removed")
)

// ErrHalted ends the attempts of a delivery that is halted.
var ErrHalted = errors.New("halted")

// Turn is a port's answer to a message that is ready to be sent. The zero value lets it go.
type Turn struct {
	// Wait is the time after which to ask again, unless the port changes earlier.
	Wait time.Duration
	// Trial means that the port is down, and takes only this message.
	Trial bool
	// Err is why the message must leave the port: ErrOutage or ErrRemoved.
	Err error
}

// Begin starts a send, unless the result has a wait or an error. The caller must then call Report or Cancel.
func (b *Breaker) Begin(a *Attempts, now time.Time) Turn {
	return b.unlessBackupIsClosed(b.begin(a, now), now)
}

func (b *Breaker) begin(a *Attempts, now time.Time) Turn {
	paused, until := b.checkPause(now)
	b.mu.Lock()
	defer b.mu.Unlock()
	turn := b.turnLocked(a, now, paused, until)
	if turn.Wait > 0 || turn.Err != nil {
		return turn
	}
	if turn.Trial {
		a.trial = true
		b.trial = true
		b.outage.trialAt = now
		b.notifyLocked() // the other messages may now be due for the backup port
	}
	b.beginLocked(a)
	return turn
}

// Peek returns what Begin would, without starting a send.
func (b *Breaker) Peek(a *Attempts, now time.Time) Turn {
	return b.unlessBackupIsClosed(b.peek(a, now), now)
}

// unlessBackupIsClosed keeps a message from moving to a backup port at which it would only wait. It can
// then go to whichever port opens first.
func (b *Breaker) unlessBackupIsClosed(turn Turn, now time.Time) Turn {
	if !errors.Is(turn.Err, ErrOutage) {
		return turn
	}
	earlier := now.Add(-staleAfter) // leave the backup's trial to the messages that wait there, if any do
	if backup := b.backup.Load(); backup != nil && backup.Breaker.peek(&Attempts{}, earlier).Wait > 0 {
		return Turn{Wait: minOutageDelay}
	}
	return turn
}

func (b *Breaker) peek(a *Attempts, now time.Time) Turn {
	paused, until := b.checkPause(now)
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.turnLocked(a, now, paused, until)
}

// checkPause reports whether the port is paused. If so, notifyIfStarted will signal its start.
func (b *Breaker) checkPause(now time.Time) (paused bool, until time.Time) {
	if why, _ := b.policy().PausedAt(now); why == "" {
		return false, time.Time{}
	}
	b.wasPaused.Store(true)
	why, until := b.policy().PausedAt(now) // the port may have started before the flag was set
	return why != "", until
}

func (b *Breaker) turnLocked(a *Attempts, now time.Time, paused bool, until time.Time) Turn {
	if b.removed {
		return Turn{Err: ErrRemoved}
	}
	wait := maxBreakerWait
	if paused {
		if !until.IsZero() {
			wait = min(wait, max(until.Sub(now), time.Millisecond))
		}
		return Turn{Wait: wait}
	}
	o := &b.outage
	if !o.isDown() {
		return Turn{}
	}
	newRequest := a.Awaited && !a.HasFailed()
	if newRequest && o.cause == blameUnknown { // its sender cannot wait for a trial
		return Turn{}
	}
	if !b.trial {
		wait = o.untriedAt.Sub(now)
		if a.HasFailed() {
			wait = o.retryAt.Sub(now)
		}
		if wait <= 0 {
			return Turn{Trial: true}
		}
	}
	if policy := b.policy(); policy.Backup != "" && policy.BackupAfter > 0 {
		wait = min(wait, o.since.Add(policy.BackupAfter).Sub(now))
	}
	switch {
	case wait > 0:
		return Turn{Wait: wait}
	case b.isVerdictNearLocked(a, now):
		return Turn{Wait: verdictInterval}
	}
	return Turn{Err: ErrOutage}
}

// isVerdictNearLocked reports whether a trial is about to show if the port is really down. Until then,
// messages must not go to the backup port.
func (b *Breaker) isVerdictNearLocked(a *Attempts, now time.Time) bool {
	o := &b.outage
	if !b.trial || now.Sub(o.trialAt) >= verdictWithin {
		return false
	}
	othersMayBeBad := o.cause != blameOutage && !a.HasFailed()
	mayBeOver := o.trialAt.Sub(o.retryAt) > staleAfter
	return othersMayBeBad || mayBeOver
}

func (b *Breaker) beginLocked(a *Attempts) {
	switch {
	case isClosed(a.changed): // the earlier attempts used different settings
		*a = Attempts{Awaited: a.Awaited, trial: a.trial}
	case isClosed(a.recovered): // the port works, so one more failure is the message's own
		a.counted = 0
		a.blamed = true
		a.recovered = nil
	}
	b.clock++
	a.began = b.clock
	a.changed = b.changed
	a.due = time.Time{}
}

// Watch signals a channel once, when a waiting message may get another answer. It needs capacity 1.
func (b *Breaker) Watch(changed chan<- struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.watchers[changed] = true
}

func (b *Breaker) notifyLocked() {
	for changed := range b.watchers {
		select {
		case changed <- struct{}{}:
		default:
		}
	}
	clear(b.watchers)
}

// notifyIfStarted signals the watchers if the port is no longer paused. It runs after every commit.
func (b *Breaker) notifyIfStarted(now time.Time) {
	if !b.wasPaused.Load() {
		return
	}
	if why, _ := b.policy().PausedAt(now); why == "" {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.wasPaused.Store(false)
		b.notifyLocked()
	}
}

// redeployed makes the waiting messages check the port's new policy.
func (b *Breaker) redeployed(removed bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.removed = removed
	b.notifyLocked()
}
