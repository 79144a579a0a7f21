package alertlog

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/notify"
)

// outbox is the part of a Watch that channels use.
type outbox interface {
	Known() map[string]*pb.Concern
	commit(context.Context, *pb.Attend) error
	send(ctx context.Context, d destination, begun, over []notify.Line) error
}

// round is the cluster's state at one check for pending notifications.
type round struct {
	at    time.Time
	known map[string]*pb.Concern
	// current returns the alerts in the status by key. Only its first call asks the other nodes.
	current func() map[string]api.Attention
	// turn is how long this node leaves a notification to the leader.
	turn   time.Duration
	quorum quorumState
}

// failure is the error of an attempt. It is reported while notifications are pending, and at least
// until keepUntil.
type failure struct {
	text      string
	keepUntil time.Time
}

// channel sends this node's notifications to one destination.
type channel struct {
	node string
	out  outbox
	log  *slog.Logger
	// failure is nil if the last attempt succeeded.
	failure atomic.Pointer[failure]

	// busy is set while a goroutine runs the channel. That goroutine owns the fields below.
	busy atomic.Bool
	to   destination
	// dueSince is when this node first saw that a notification was due.
	dueSince time.Time
	retryAt  time.Time
	// outcome is the result of an attempt that the ledger has not recorded yet.
	outcome *pb.Telling
	// lostQuorum is the alert that was sent for the current loss of quorum, if any.
	lostQuorum     []notify.Line
	lostQuorumSent time.Time
}

// run sends the notifications that are due.
func (c *channel) run(ctx context.Context, to destination, r round) {
	if !reflect.DeepEqual(to.section, c.to.section) { // an earlier error applied to the old settings
		c.failure.Store(nil)
		c.retryAt = time.Time{}
	}
	c.to = to
	c.reportQuorum(ctx, r)
	if c.outcome != nil {
		c.recordOutcome(ctx)
		return
	}
	notices := c.to.pending(r.known, r.at)
	if !c.isDue(notices, r) {
		return
	}
	for _, batch := range c.to.batches(notices) {
		c.attempt(ctx, batch, r)
		if c.outcome == nil || !c.recordOutcome(ctx) {
			return
		}
	}
}

// isDue reports whether this node should send the notices now. If one is due, the others go with it.
func (c *channel) isDue(notices []notice, r round) bool {
	if !slices.ContainsFunc(notices, func(n notice) bool { return !r.at.Before(n.notBefore) }) {
		c.dueSince = time.Time{}
		if f := c.failure.Load(); f != nil && r.at.After(f.keepUntil) {
			c.failure.Store(nil)
		}
		return false
	}
	if c.dueSince.IsZero() {
		c.dueSince = r.at
	}
	released := slices.ContainsFunc(notices, func(n notice) bool { return n.released })
	hasTurn := released || r.at.Sub(c.dueSince) >= r.turn
	return hasTurn && !r.at.Before(c.retryAt)
}

// attempt claims the notices, sends them, and sets the outcome.
func (c *channel) attempt(ctx context.Context, notices []notice, r round) {
	if c.out.commit(ctx, &pb.Attend{Telling: c.to.telling(c.node, notices)}) != nil {
		return // another node has claimed them, or there is no quorum
	}
	c.outcome = c.to.telling(c.node, notices)
	if !c.arePending(notices, r.at) {
		c.outcome.Released = true
		return
	}
	begun, over := c.to.linesOf(notices, r)
	if !c.send(ctx, begun, over, r) {
		c.outcome.Released = true
		return
	}
	c.outcome.Done = true
	c.log.Info("alert notification sent", "way", c.to.way(), "begun", len(begun), "over", len(over))
}

// send sends one notification, and returns false if it must be retried.
func (c *channel) send(ctx context.Context, begun, over []notify.Line, r round) bool {
	err := c.out.send(ctx, c.to, begun, over)
	if err == nil {
		c.failure.Store(nil)
		return true
	}
	c.log.Warn("cannot send alert notification", "way", c.to.way(), "error", err)
	if errors.Is(err, notify.ErrPartial) {
		c.failure.Store(&failure{text: err.Error(), keepUntil: r.at.Add(rejectedFor)})
		return true
	}
	c.failure.Store(&failure{text: err.Error()})
	c.retryAt = r.at.Add(notifyAgain)
	return false
}

// arePending checks the notices after the claim, because another node may have just sent them.
func (c *channel) arePending(notices []notice, at time.Time) bool {
	known := c.out.Known()
	for _, n := range notices {
		if known[n.key] == nil {
			return false
		}
		now, pending := c.to.noticeOf(known[n.key], at)
		sentMeanwhile := !now.notBefore.Equal(n.notBefore)
		if !pending || sentMeanwhile {
			return false
		}
	}
	return true
}

// recordOutcome reports whether it has recorded a successful send. It keeps one until it is recorded,
// or it would be repeated. A claim that cannot be released expires.
func (c *channel) recordOutcome(ctx context.Context) bool {
	err := c.out.commit(ctx, &pb.Attend{Telling: c.outcome})
	recorded := err == nil && c.outcome.Done
	if recorded || c.outcome.Released {
		c.outcome = nil
	}
	return recorded
}
