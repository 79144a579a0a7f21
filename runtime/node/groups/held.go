package groups

import (
	"context"
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// endHoldWithin is the timeout for a commit that ends a hold, and endHoldAgain is the delay
	// before a retry.
	endHoldWithin = 5 * time.Second
	endHoldAgain  = 200 * time.Millisecond
)

// endHold releases a held record after the items at its source were marked as delivered. It
// retries until ctx is done.
func (gs *Groups) endHold(ctx context.Context, record, notSkipped string) {
	c := &pb.ReleaseLocation{Record: record, NotSkipped: notSkipped}
	for {
		attempt, cancel := context.WithTimeout(ctx, endHoldWithin)
		err := gs.cfg.Peers.Propose(attempt, &pb.Command{Kind: &pb.Command_ReleaseLocation{ReleaseLocation: c}})
		cancel()
		if err == nil || errors.Is(err, ledger.ErrStale) || !pause.For(ctx, endHoldAgain) {
			return
		}
	}
}

// PlanRelease lists the source of a held location. stoppedMs is when a restored cluster's predecessor
// stopped, or 0.
func (gs *Groups) PlanRelease(ctx context.Context, location string, stoppedMs int64) (*api.ReleasePreview, error) {
	for _, e := range gs.exchanges() {
		if preview, err := e.PlanRelease(ctx, location, timeOrZero(stoppedMs)); preview != nil || err != nil {
			return preview, err
		}
	}
	return nil, errors.New("the location is not running yet")
}

func timeOrZero(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}
