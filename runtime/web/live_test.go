package web

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/chromium"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// recovering is an estate whose alerts clear when the test says so.
type recovering struct {
	*estate

	recovered atomic.Bool
}

func (r *recovering) Status(context.Context) (*api.Status, error) {
	s := r.status
	if r.recovered.Load() {
		s.Attention = nil
	}
	return &s, nil
}

func TestPageUpdatesItself(t *testing.T) {
	t.Parallel() // mostly waits for updates
	b, r := chromium.Start(t), &recovering{estate: newEstate(0)}
	b.Open(serveBackend(t, r) + "/locations/payments")
	b.Run("document.querySelector('#settings').open = true")
	r.recovered.Store(true)
	b.Run("import('/assets/live.js').then((m) => m.soon())")
	b.Await("!document.querySelector('.attention, nav .count')")
	if b.Run("document.querySelector('#settings').open") != true {
		t.Error("the update has closed the settings")
	}
}

// eventful is a cluster whose events never pause.
type eventful struct{ *recovering }

func (eventful) FollowEvents(ctx context.Context, after uint64, emit func(api.Event) error) error {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for ; ctx.Err() == nil; <-tick.C {
		after++
		if err := emit(api.Event{Index: after, Kind: "deployed"}); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func TestPageUpdatesWhileEventsKeepArriving(t *testing.T) {
	t.Parallel() // mostly waits for updates
	b, e := chromium.Start(t), eventful{&recovering{estate: newEstate(0)}}
	b.Open(serveBackend(t, e) + "/alerts")
	e.recovered.Store(true)
	b.Await("document.querySelector('nav .count') === null")
	e.recovered.Store(false)
	b.Await("document.querySelector('nav .count') !== null")
}
