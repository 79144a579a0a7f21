package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Some servers require a delay between logins (RFC 2449, 6.5), and a maildrop with thousands of
// emails is slow to open. In those cases one session handles many emails. It stays open while
// there is work, and all delivered emails are deleted together when it ends. Until then,
// settling them returns [sdk.Busy], so that nothing blocks.

const (
	// shortestDelay is assumed if the server rejects a login with LOGIN-DELAY without having
	// announced a delay. longestDelay caps the delay.
	shortestDelay = 5 * time.Second
	longestDelay  = 15 * time.Minute
	// delayWait is the longest that a call waits for the next login. Beyond it, the location
	// backs off.
	delayWait = 40 * time.Second
	// holdTime limits how long a session stays open for emails that were read but not yet
	// delivered.
	holdTime = time.Minute
	// manyLeft is the number of remaining emails at which deletions are postponed.
	manyLeft = 100
)

// loginLimiter tracks when the server allows the next login.
type loginLimiter struct {
	last  time.Time // last successful login
	delay time.Duration
}

func (l *loginLimiter) until() time.Duration {
	if l.delay == 0 {
		return 0
	}
	return time.Until(l.last.Add(l.delay))
}

// note updates the delay from the result of a login.
func (l *loginLimiter) note(c *session, err error) {
	now := time.Now()
	if err == nil {
		l.last = now
		if announced := c.loginDelay(); announced > 0 {
			l.delay = announced
		}
		return
	}
	if r := (*refusal)(nil); !errors.As(err, &r) || r.code != "LOGIN-DELAY" {
		return
	}
	if l.last.IsZero() {
		l.last = now // another client or an earlier process logged in recently
	}
	// The delay was too short, and the server does not say by how much.
	l.delay = min(longestDelay, max(shortestDelay, l.delay+l.delay/2, now.Sub(l.last)+time.Second))
}

// loginDelay returns the delay that the server announces.
func (c *client) loginDelay() time.Duration {
	if announced := c.caps["LOGIN-DELAY"]; len(announced) > 0 {
		if d, err := time.ParseDuration(announced[0] + "s"); err == nil && d > 0 {
			return min(d, longestDelay)
		}
	}
	return 0
}

// awaitLogin waits until the server allows another login.
func (s *source) awaitLogin(ctx context.Context) error {
	wait := s.logins.until()
	if wait <= 0 {
		return nil
	}
	if wait > delayWait {
		return sdk.Disconnected(s.notYet())
	}
	t := time.NewTimer(wait)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return sdk.Disconnected(fmt.Errorf("%w: %w", s.notYet(), context.Cause(ctx)))
	}
}

func (s *source) notYet() error {
	return fmt.Errorf("%s requires %v between logins", s.props.Address, s.logins.delay.Round(time.Second))
}

// postpone returns an [sdk.Busy] error if a delivered email should be deleted later, together
// with others.
func (s *source) postpone() error {
	var why error
	switch {
	case s.logins.delay > 0:
		why = s.notYet()
	case s.left() >= manyLeft:
		why = errors.New("many more emails remain")
	case s.awaitsOthers():
		why = errors.New("other emails from this session are still in flight")
	default:
		return nil
	}
	s.postponed.Store(true)
	return sdk.Busy(fmt.Errorf("deletion is postponed until the session ends: %w", why))
}

// left returns the number of unsettled emails in the session.
func (s *source) left() int {
	if s.session == nil {
		return 0
	}
	return len(s.session.mails) - len(s.settled)
}

// errHeld means that the session is still open, so a listing would show nothing new.
var errHeld = sdk.Busy(errors.New("still processing the emails of the current session"))

// isHeld reports whether the session must stay open, because emails read in it are in flight and
// can be deleted soon.
func (s *source) isHeld() bool {
	if s.session == nil || time.Since(s.logins.last) >= holdTime {
		return false
	}
	return s.awaitsOthers() || s.postponed.Load() && s.left() >= manyLeft
}

// awaitsOthers reports whether the session should last until more of the emails read in it are
// delivered. Otherwise other locations would receive them, or a large maildrop would have to be
// reopened to delete them.
func (s *source) awaitsOthers() bool {
	return (s.props.SessionLock || s.postponed.Load()) && s.session != nil && !s.session.mayQuit(s.settled)
}

// catchUp opens a new session for deletions that the previous one could not apply.
func (s *source) catchUp(ctx context.Context) {
	if !s.postponed.Load() || len(s.settled) == 0 || s.logins.until() > 0 {
		return
	}
	s.removeEarly(ctx)
}

// finish ends the session, and applies the postponed deletions, for which no Flush is coming.
func (s *source) finish(ctx context.Context) {
	if !s.postponed.Load() || len(s.settled) == 0 || s.session == nil || !s.session.mayQuit(s.settled) {
		s.end(ctx)
		return
	}
	s.removeEarly(ctx)
}

// removeEarly deletes settled emails without waiting for Flush. The next Flush reports any
// failure, since the emails settled for it may still exist.
func (s *source) removeEarly(ctx context.Context) {
	if err := s.remove(ctx); err != nil {
		s.log.Warn("cannot delete delivered emails yet", "error", err)
		s.unreported = err
	}
	s.changed() // do not let the time spent here delay the next listing
}
