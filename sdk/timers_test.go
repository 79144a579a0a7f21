package sdk

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestSendTimesOutAfterAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sink := &fakeSink{send: func(ctx context.Context, _ *Message) error {
			for sleep(ctx, 10*time.Second) == nil {
				Progressed(ctx)
			}
			return ctx.Err()
		}}
		r := newSide(t, sink.adapter(), 1, "out")
		defer r.end()
		r.lease(2 * time.Hour)
		r.send(1)
		time.Sleep(59 * time.Minute)
		if got := all(r, (*adapterpb.FromAdapter).GetSent); len(got) > 0 {
			t.Fatalf("the send ended early: %v", got)
		}
		time.Sleep(2 * time.Minute)
		if got := all(r, (*adapterpb.FromAdapter).GetSent); len(got) != 1 || !strings.Contains(got[0].String(), "send timed out after 1h") {
			t.Errorf("got %v, want a timeout", got)
		}
	})
}

func TestUnlistedItemIsForgottenAnHourAfterItWasTaken(t *testing.T) {
	now := time.Now()
	for age, want := range map[time.Duration]int{59 * time.Minute: 1, 61 * time.Minute: 0} {
		l := &polled{items: map[string]*entry{"a": {taken: now.Add(-age)}}}
		if l.sweepUnlistedLocked(now, now); len(l.items) != want {
			t.Errorf("after %v: got %d items, want %d", age, len(l.items), want)
		}
	}
}
