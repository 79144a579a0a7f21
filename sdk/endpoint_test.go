package sdk

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackgroundErrorOutlastsSuccessfulListings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var env Env
		r := newSide(t, Adapter{Receive: Polled(func(_ context.Context, _ struct{}, e Env) (PolledSource, error) { env = e; return listing(), nil })}, 1, "in")
		r.lease(time.Hour)
		env.ReportError(errTest)
		r.poll()
		if got := r.states(); !strings.HasSuffix(got, "IDLE BACKING_OFF") {
			t.Errorf("states with the error: %s", got)
		}
		env.ReportError(nil)
		synctest.Wait()
		if got := r.states(); !strings.HasSuffix(got, "BACKING_OFF IDLE") {
			t.Errorf("states after the error: %s", got)
		}
		r.end()
	})
}

func TestFailingAcknowledgmentReachesTheStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		src := &fakePushed{run: func(ctx context.Context, deliver Deliver) error {
			d := deliveryOf("a")
			d.Settle = func(context.Context, Verdict) error { return errTest }
			_, _ = deliver(ctx, d)
			_, _ = deliver(ctx, deliveryOf("a"))
			<-ctx.Done()
			return nil
		}}
		r := newSide(t, src.adapter(), 1, "in")
		r.lease(time.Hour)
		r.settle("a")
		time.Sleep(time.Minute)
		if got := r.states(); got != "BACKING_OFF" {
			t.Errorf("states after the failure: %s", got)
		}
		r.settle("a")
		synctest.Wait()
		if got := r.states(); got != "BACKING_OFF IDLE" {
			t.Errorf("states after the redelivery: %s", got)
		}
		r.end()
	})
}

func TestStableForDoesNotHideAnItemThatSurvivedItsSettle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing()
		f.list = func(context.Context) ([]Item, error) { return []Item{{Key: "a", StableFor: 5 * time.Minute}}, nil }
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(time.Hour)
		time.Sleep(6 * time.Minute)
		r.settle("a")
		r.poll()
		if got := r.lastKeys(); got != "a" {
			t.Errorf("the listing after the settle has %q", got)
		}
		r.end()
	})
}
