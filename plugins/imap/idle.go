package main

import (
	"context"
	"sync"
	"time"

	"github.com/emersion/go-imap/v2"
)

// While the connection is unused, IDLE (RFC 2177) reports new emails so that they are picked up
// before the next poll. Polling continues, because some servers miss notifications.

// idleDelay is how long the connection must be unused before IDLE starts.
const idleDelay = 100 * time.Millisecond

// watch holds the state of the goroutine that holds the connection while it is unused.
type watch struct {
	usedCh  chan struct{} // the connection was used
	wantCh  chan struct{} // a caller is waiting for the connection
	running sync.WaitGroup
	// minLifetime is how long IDLE must have run for a dropped connection to be replaced
	// immediately. It prevents a tight reconnect loop if the server keeps closing connections.
	minLifetime time.Duration
}

func newWatch() *watch {
	return &watch{usedCh: make(chan struct{}, 1), wantCh: make(chan struct{}, 1), minLifetime: time.Minute}
}

func notify(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

func (s *source) watchIdle() {
	timer := time.NewTimer(idleDelay)
	timer.Stop() // armed after the connection's first use
	defer timer.Stop()
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-s.watch.usedCh:
			timer.Reset(idleDelay)
		case <-timer.C:
			// Clear stale requests before taking the connection, so that no new request is missed.
			select {
			case <-s.watch.wantCh: // from a caller that has already had the connection
			default:
			}
			select {
			case s.busyCh <- struct{}{}:
				s.idle()
				<-s.busyCh
			default: // in use; free will signal usedCh
			}
		}
	}
}

// idle holds the unused connection until a caller needs it, or another location needs its place.
func (s *source) idle() {
	stop := s.startIdle()
	if s.session == nil {
		return
	}
	began, closedCh := time.Now(), s.session.client.Closed()
	wanted := s.waitUntil(s.turns.account.IsSessionWanted, closedCh)
	if stop != nil {
		stop()
	}
	if wanted {
		s.logOut()
	}
	if stop == nil || s.session != nil {
		return
	}
	resumes := time.Since(began) >= s.watch.minLifetime
	if wanted {
		// Other locations may keep asking for a place, so the break has a fixed length.
		left := time.Now()
		resumes = s.waitUntil(func() bool { return time.Since(left) >= s.turns.rest }, nil)
	}
	if resumes {
		s.onNewMail() // trigger a listing, which reconnects and finds any new emails
	}
}

// waitUntil returns true once cond holds. It returns false if a caller needs the connection first, or
// if the source or closedCh is closed.
func (s *source) waitUntil(cond func() bool, closedCh <-chan struct{}) bool {
	ticker := time.NewTicker(wantedCheck)
	defer ticker.Stop()
	for !cond() {
		select {
		case <-ticker.C:
			continue
		case <-s.watch.wantCh:
		case <-s.ctx.Done():
		case <-closedCh:
		}
		return false
	}
	return true
}

// startIdle starts IDLE, and returns the function that ends it. It returns nil if IDLE is not running.
func (s *source) startIdle() (stop func()) {
	se := s.session
	if se == nil || !s.props.Idle || !se.client.Caps().Has(imap.CapIdle) {
		return nil
	}
	if len(s.props.mailboxes()) > 1 && se.mailbox != s.props.Mailbox {
		if err := se.during(s.ctx, func() error { return se.open(s.props, s.props.Mailbox) }); err != nil {
			s.log.Debug("cannot select the first mailbox for IDLE", "error", err)
			return nil
		}
	}
	release := se.bind(s.ctx)
	idle, err := se.client.Idle()
	release()
	if err != nil {
		s.log.Debug("cannot start IDLE", "error", err)
		if !isServerReply(err) {
			s.drop()
		}
		return nil
	}
	return func() {
		defer se.bind(context.WithoutCancel(s.ctx))()
		if idle.Close() != nil || idle.Wait() != nil {
			s.drop()
		}
	}
}
