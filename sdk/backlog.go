package sdk

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Backlog is a broker's count of the messages that a location has yet to settle.
type Backlog struct {
	Count int64
	// OnlyUnfetched means that Count omits the messages that consumers hold. The runtime adds its own.
	OnlyUnfetched bool
	// Consumed is a running total of the messages that have left the backlog, from any fixed start. The
	// runtime estimates the backlog's age from it. If it is 0, the runtime counts its own messages.
	Consumed int64
}

// BacklogCounter is a [PushedSource] or [Queue] that can ask its broker how many messages wait. Without
// it, the location's backlog is shown as unknown.
type BacklogCounter interface {
	// Backlog is called every few seconds while the location receives, concurrently with other methods.
	// An error only makes the backlog unknown.
	Backlog(ctx context.Context) (Backlog, error)
}

const (
	// A backlog is counted more often while it is not empty.
	busyCountInterval = time.Second
	idleCountInterval = 5 * time.Second
	countTimeout      = 30 * time.Second
)

// reportBacklog sends the runtime each change of the source's backlog, until ctx is done.
func (l *pushed) reportBacklog(ctx context.Context) {
	counter, ok := implementation(l.src).(BacklogCounter)
	if !ok {
		return
	}
	var reported *adapterpb.Backlog
	for wait := busyCountInterval; pause.For(ctx, wait); {
		b, err := l.count(ctx, counter)
		if ctx.Err() != nil || errors.Is(err, errors.ErrUnsupported) {
			return
		}
		m := &adapterpb.Backlog{Location: l.name, Count: b.Count, OnlyUnfetched: b.OnlyUnfetched, Consumed: b.Consumed}
		if err != nil {
			l.log.Debug("cannot count the backlog", "error", errorText(err))
			m = &adapterpb.Backlog{Location: l.name, Count: -1}
		}
		wait = idleCountInterval
		if m.GetCount() > 0 {
			wait = busyCountInterval
		}
		if !proto.Equal(m, reported) {
			reported = m
			l.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Backlog{Backlog: m}})
		}
	}
}

func (l *pushed) count(ctx context.Context, counter BacklogCounter) (b Backlog, err error) {
	if err := errors.Join(l.s.lease.check(), l.throttle.check()); err != nil {
		return b, err
	}
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	err = l.recoverPanic("count the backlog", func() (err error) {
		b, err = counter.Backlog(ctx)
		return err
	})
	if b.OnlyUnfetched { // neither the broker nor the runtime counts what is fetched but not yet offered
		b.Count += l.awaitingSlot.Load()
	}
	return b, err
}
