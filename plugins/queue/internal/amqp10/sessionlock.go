package amqp10

import (
	"context"
	"time"

	"github.com/Azure/go-amqp"
)

// lockedUntil is the link property with the session lock's expiry, in 100 ns ticks since the
// year 1.
const lockedUntil = "com.microsoft:locked-until-utc"

const ticksToUnix = 621355968000000000

// renewLockWhileHeld renews a session's lock while it is held, since a delivery can outlast the lock. If
// the broker refuses a renewal, it also detaches the link.
func (s *sessions) renewLockWhileHeld(held context.Context, link *amqp.Receiver, id string) {
	ticks, ok := link.Properties()[lockedUntil].(int64)
	if !ok {
		return // the lock does not expire
	}
	until := time.Unix(0, 0).Add(time.Duration(ticks-ticksToUnix) * 100)
	every := renewEvery(until)
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	var r *managementLink
	defer func() { r.close() }()
	for {
		select {
		case <-held.Done():
			return
		case <-ticker.C:
		}
		ctx, cancel := context.WithTimeout(held, every)
		var err error
		if r == nil {
			r, err = s.c.openManagementLink(ctx, s.queue, link.LinkName())
		}
		if err == nil {
			err = r.renewSession(ctx, id)
		}
		cancel()
		if err != nil { // the next attempt is still before the expiry
			r.close()
			r = nil
		}
	}
}
