package main

import (
	"context"
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// With session_lock, several nodes or locations take turns at one maildrop, so finding it locked is
// not a failure unless it stays locked.

const (
	// maxLockout is how long the maildrop may stay locked before the location backs off and alerts.
	maxLockout = 5 * holdTime
	// lockedRetryDelay spaces out the logins, because the SDK retries a busy source every second.
	lockedRetryDelay = 3 * time.Second
)

var errLocked = sdk.Busy(errors.New("waiting for another session to release the mailbox"))

// lockout is a series of logins that have found the maildrop locked.
type lockout struct {
	first, last time.Time
	reported    bool
}

// beginInTurn is begin, but returns errLocked while another reader has its turn.
func (s *source) beginInTurn(ctx context.Context) error {
	if time.Since(s.lockout.last) < lockedRetryDelay {
		return errLocked
	}
	err := s.begin(ctx)
	if r := (*refusal)(nil); !s.props.SessionLock || !errors.As(err, &r) || !r.locked() {
		return err
	}
	now := time.Now()
	if !s.lockout.reported && now.Sub(s.lockout.last) >= maxLockout { // the location was not trying meanwhile
		s.lockout.first = now
	}
	if s.lockout.reported = now.Sub(s.lockout.first) >= maxLockout; s.lockout.reported {
		return err
	}
	s.lockout.last = now
	return errLocked
}
