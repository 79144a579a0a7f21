package intake

import (
	"testing"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestBrokerBacklogAge(t *testing.T) {
	const seconds = 7200
	for name, c := range map[string]struct {
		initial, in, out int64 // the rates are per second
		want             time.Duration
	}{
		"busy but keeping up": {50, 10, 10, 5 * time.Second},
		"stuck":               {1, 1, 0, 2 * time.Hour},
		"half as fast":        {0, 10, 5, time.Hour},
		"draining slowly":     {100_000, 0, 1, 2 * time.Hour},
	} {
		var b brokerBacklog
		now := time.Now()
		for i := range int64(seconds) {
			b.finished = i * c.out
			b.counted(&adapterpb.Backlog{Count: c.initial + i*(c.in-c.out)}, now)
			now = now.Add(time.Second)
		}
		if got := now.Sub(b.since()); (got-c.want).Abs() > c.want/50+time.Second || len(b.arrivals) > maxArrivals {
			t.Errorf("%s: got an age of %v from %d points, want %v", name, got, len(b.arrivals), c.want)
		}
		b.counted(&adapterpb.Backlog{}, now)
		if !b.since().IsZero() {
			t.Errorf("%s: a purged queue has an age", name)
		}
	}
}

func TestBrokerBacklogKeepsItsAgeOnTheNextOwner(t *testing.T) {
	began := time.Now().Add(-time.Hour)
	first := newBacklog(nil, time.Now)
	first.broker.counted(&adapterpb.Backlog{Count: 9, Consumed: 4}, began)
	next := newBacklog(first.Oldest(time.Now()), time.Now)
	next.broker.counted(&adapterpb.Backlog{Count: 20, Consumed: 4}, time.Now())
	if got := next.broker.since(); !got.Equal(began) {
		t.Errorf("got %v, want %v", got, began)
	}
}
