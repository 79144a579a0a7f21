package intake

import (
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// The next poll may be a day away, and by then a partner may have uploaded an identical file. So a location
// that has fallen quiet asks for one more listing, which only confirms its removals.

// maxConfirmAttempts limits the requests to a source that is closed outside its schedule. Its removals then
// wait for the next poll.
const maxConfirmAttempts = 5

// confirmation is the state of those listings.
type confirmation struct {
	quietSince time.Time // the latest removal or request
	attempts   int       // requests since the latest removal
	requested  time.Time
	present    map[string]bool // the keys of the listing in progress
}

// confirmDue returns when to ask for a confirming listing, or zero.
func (t *removals) confirmDue() time.Time {
	c := &t.confirm
	if len(t.byKey) == 0 || c.attempts >= maxConfirmAttempts {
		return time.Time{}
	}
	return c.quietSince.Add(pause.Doubling(SettledGrace, maxPollRetryDelay, c.attempts))
}

// requestConfirmation returns the request that is due, or nil, and when the next one may be.
func (m *Machine) requestConfirmation(now time.Time) (request *adapterpb.ToAdapter, next time.Time) {
	due := m.Removals.confirmDue()
	if due.IsZero() || !m.Source.attached || m.Holds.isStoppedOrHeld() || m.Holds.draining {
		return nil, time.Time{}
	}
	if now.Before(due) {
		return nil, due
	}
	c := &m.Removals.confirm
	*c = confirmation{quietSince: now, attempts: c.attempts + 1, requested: now, present: c.present}
	poll := &adapterpb.Poll{Location: m.cfg.Name, Confirm: true}
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Poll{Poll: poll}}, time.Time{}
}

// confirmed adds one chunk of a confirming listing. One is enough, because it began after the grace period.
func (t *removals) confirmed(l *adapterpb.Listing) (expirable []string) {
	c := &t.confirm
	if c.present == nil {
		c.present = map[string]bool{}
	}
	for _, key := range l.GetUnstableKeys() {
		c.present[key] = true
	}
	if !l.GetFinal() {
		return nil
	}
	for key, r := range t.byKey {
		container := key[:max(strings.LastIndexByte(key, '/'), 0)]
		oldEnough := c.requested.Sub(r.settled) >= SettledGrace
		if oldEnough && !r.failed() && !c.present[key] && !c.present[container] {
			expirable = t.drop(key, expirable)
		}
	}
	c.present = nil
	if c.attempts > 0 { // otherwise there are newer removals
		c.attempts = maxConfirmAttempts
	}
	return expirable
}
