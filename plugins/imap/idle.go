package main

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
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
	resting atomic.Bool // a listing is scheduled; see returnLater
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
	wanted := s.waitUntilWanted(closedCh)
	if stop != nil {
		stop()
	}
	if wanted {
		s.logOut()
	}
	switch {
	case stop == nil || s.session != nil:
	case wanted:
		s.returnLater()
	case time.Since(began) >= s.watch.minLifetime:
		s.onNewMail() // trigger a listing, which reconnects and finds any new emails
	}
}

// returnLater triggers a listing after the location's rest. Using the connection meanwhile does not
// postpone that, because a listing that only confirms removals picks nothing up.
func (s *source) returnLater() {
	if !s.watch.resting.CompareAndSwap(false, true) {
		return
	}
	s.watch.running.Go(func() {
		rested := pause.For(s.ctx, s.turns.rest)
		s.watch.resting.Store(false)
		if rested {
			s.onNewMail()
		}
	})
}

// waitUntilWanted returns true once another location wants a connection. It returns false if a caller
// needs this one first, or if the source or closedCh is closed.
func (s *source) waitUntilWanted(closedCh <-chan struct{}) bool {
	ticker := time.NewTicker(wantedCheck)
	defer ticker.Stop()
	for !s.turns.account.IsSessionWanted() {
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
