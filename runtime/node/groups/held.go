package groups

import (
	"context"
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// endHoldWithin bounds one commit that ends a hold, endHoldAgain is the pause after a
	// failure.
	endHoldWithin = 5 * time.Second
	endHoldAgain  = 200 * time.Millisecond
)

// endHold notes that what a record's source had counts as delivered, until ctx ends.
func (gs *Groups) endHold(ctx context.Context, record string) {
	c := &pb.ReleaseLocation{Record: record}
	for {
		attempt, cancel := context.WithTimeout(ctx, endHoldWithin)
		err := gs.cfg.Peers.Propose(attempt, &pb.Command{Kind: &pb.Command_ReleaseLocation{ReleaseLocation: c}})
		cancel()
		if err == nil || errors.Is(err, ledger.ErrStale) || !pause.For(ctx, endHoldAgain) {
			return
		}
	}
}

// PreviewRelease lists the source of a held location.
func (gs *Groups) PreviewRelease(ctx context.Context, location string) (*api.ReleasePreview, error) {
	for _, e := range gs.exchanges() {
		if preview, err := e.PreviewRelease(ctx, location); preview != nil || err != nil {
			return preview, err
		}
	}
	return nil, errors.New("the location is not running yet")
}
