package ports

import "time"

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

// checkPause reports whether the port is paused. If so, notifyIfStarted will signal its start.
func (b *Breaker) checkPause(now time.Time) (paused bool, until time.Time) {
	if why, _ := b.policy().PausedAt(now); why == "" {
		return false, time.Time{}
	}
	b.wasPaused.Store(true)
	why, until := b.policy().PausedAt(now) // the port may have started before the flag was set
	return why != "", until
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

// RetryNow ends the waits of the port's messages. If the port is down, its next trial is due.
func (b *Breaker) RetryNow(now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.outage.isDown() {
		b.outage = outage{cause: b.outage.cause, since: b.outage.since, trialAt: b.outage.trialAt, retryAt: now, declaredFixed: true}
	} else if b.outage.inherited {
		b.outage = outage{inherited: true, declaredFixed: true}
	}
	close(b.retryNow)
	b.retryNow = make(chan struct{})
	b.notifyLocked()
}

// reset discards what was learned under the port's previous settings, and ends the retry waits.
func (b *Breaker) reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.upLocked()
	close(b.changed)
	b.notifyLocked()
	b.changed = make(chan struct{})
	b.refusals = 0
}
