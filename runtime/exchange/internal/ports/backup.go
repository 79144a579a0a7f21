package ports

import (
	"errors"
	"time"
)

const (
	// A trial may delay the switch to a backup port by verdictWithin, and is checked at verdictInterval.
	verdictWithin   = 5 * time.Second
	verdictInterval = 100 * time.Millisecond
	// staleAfter is how long a trial may be overdue, for lack of messages, before the outage is in question.
	staleAfter = time.Second
)

// ErrOutage means that the port has been down for longer than backup_after.
var ErrOutage = errors.New("the port is down")

// waitOrDivertLocked applies backup_after to a message that would wait for a port that is down.
func (b *Breaker) waitOrDivertLocked(a *Attempts, wait time.Duration, now time.Time) Turn {
	if policy := b.policy(); policy.divertsOutages() {
		wait = min(wait, b.outage.since.Add(policy.BackupAfter).Sub(now))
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
	othersMayBeBad := o.cause != unreachable && !a.HasFailed()
	mayBeOver := o.trialAt.Sub(o.retryAt) > staleAfter
	return othersMayBeBad || mayBeOver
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
