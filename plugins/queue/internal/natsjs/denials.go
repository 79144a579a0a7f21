package natsjs

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// denials remembers the last permission error. The broker reports such errors separately from the
// requests that it drops, so the requests themselves only time out.
type denials struct {
	// relevantFor is how long a denied publish explains timeouts.
	relevantFor time.Duration
	last        atomic.Pointer[denial]
}

type denial struct {
	err error
	at  time.Time
}

func (d *denials) note(err error) {
	if errors.Is(err, nats.ErrPermissionViolation) {
		d.last.Store(&denial{err, time.Now()})
	}
}

// deniedSince reports whether the broker has refused a publish to the subject since then.
func (d *denials) deniedSince(subject string, then time.Time) bool {
	last := d.last.Load()
	return last != nil && last.at.After(then) && strings.Contains(last.err.Error(), "Publish to "+strconv.Quote(subject))
}

// explain adds a recent permission error to a timeout.
func (d *denials) explain(err error) error {
	last := d.last.Load()
	if last == nil || !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, jetstream.ErrNoHeartbeat) {
		return err
	}
	// A denied subscription is reported only once, but lasts as long as the connection.
	if time.Since(last.at) > d.relevantFor && !strings.Contains(last.err.Error(), "for Subscription") {
		return err
	}
	return fmt.Errorf("%w (%v); grant this permission to the broker user", err, last.err)
}
