package mq

import (
	"sync/atomic"
	"time"
)

// maxQueueing limits how long the progress of other requests can extend a timeout.
const maxQueueing = 5 * time.Minute

// Progress lets a timeout count from the last confirmation, for requests that queue on one line.
// The zero value is ready for concurrent use.
type Progress struct{ last atomic.Pointer[time.Time] }

// Confirmed records the confirmation of a request. A quick one is ignored: it shows that there is no
// queue, so it must not extend the wait for a request that is stuck.
func (p *Progress) Confirmed(started time.Time, timeout time.Duration) {
	if time.Since(started) > timeout/4 {
		p.last.Store(new(time.Now()))
	}
}

// Since returns the time from which a request's timeout counts.
func (p *Progress) Since(started time.Time) time.Time {
	if last := p.last.Load(); last != nil && last.After(started) && last.Sub(started) < maxQueueing {
		return *last
	}
	return started
}
