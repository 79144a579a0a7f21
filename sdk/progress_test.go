package sdk

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Regression: an email that is split into parts is downloaded before Open returns, and was
// suspended if that took more than two minutes.
func TestProgressedPreventsStallTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing("a")
		open := f.open
		f.open = func(ctx context.Context, it Item) (*Content, error) {
			for range 30 {
				time.Sleep(10 * time.Second)
				if ctx.Err() != nil {
					return nil, context.Cause(ctx)
				}
				Progressed(ctx)
			}
			return open(ctx, it)
		}
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(time.Hour)
		r.take("a")
		time.Sleep(10 * time.Minute)
		synctest.Wait()
		if got := r.readFailures(); got != "" || len(all(r, (*adapterpb.FromAdapter).GetContent)) != 1 {
			t.Errorf("the item was not read: %q", got)
		}
		r.end()
	})
}
