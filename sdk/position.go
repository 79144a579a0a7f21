package sdk

import (
	"context"
	"errors"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Positioner is a [PolledSource] whose position an operator can change with
// `fairlead location set-position`, once it has called [Env.SavePosition].
type Positioner interface {
	PolledSource
	// SetPosition validates a position, saves it with [Env.SavePosition], and makes the next List
	// continue from there. It should accept the texts that it saves. It is called while the location
	// is stopped and no item is in flight, possibly before the first List, and never concurrently
	// with List or Flush. The timeout is 15 seconds.
	SetPosition(ctx context.Context, position string) error
}

const setPositionTimeout = 15 * time.Second

var errNoPositioner = errors.New("the adapter cannot change this location's position")

func positionSet(m *adapterpb.SetPosition, err error) *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_PositionSet{PositionSet: &adapterpb.PositionSet{
		Location: m.GetLocation(), Id: m.GetId(), Error: wireError(err)}}}
}

// setPosition passes the request to the goroutine that lists the source.
func (s *session) setPosition(m *adapterpb.SetPosition) {
	err := errNoPositioner
	if l, ok := s.location(m.GetLocation()).(*polled); ok {
		select {
		case l.positionCh <- m:
			return
		default:
			err = errors.New("an earlier change of the position is still pending; try again")
		}
	}
	s.op(func() { _ = s.out.put(s.ctx, positionSet(m, err)) })
}

func (l *polled) setPosition(position string) error {
	src, ok := l.src.(Positioner)
	if !ok {
		return errNoPositioner
	}
	l.s.begin()
	defer l.s.end()
	return l.inGate(l.s.accepting, func(ctx context.Context) error {
		if err := l.forgetItems(); err != nil {
			return err
		}
		return l.call(ctx, "set position", setPositionTimeout, func(ctx context.Context) error { return src.SetPosition(ctx, position) })
	})
}

// forgetItems discards the items listed from the old position, so that they cannot be read or settled.
func (l *polled) forgetItems() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range l.items {
		if e.reading || e.settling {
			return errors.New("items are still in flight; try again when they are delivered")
		}
	}
	clear(l.items)
	// Treat the next listing like the first one after startup.
	l.complete = false
	l.lastFullListing = 0
	return nil
}
