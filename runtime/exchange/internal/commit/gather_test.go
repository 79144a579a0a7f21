package commit

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
)

func TestBatchDoesNotWaitForDeliveriesThatHaveEnded(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		c := New(ctx, ownership.Tenure{}, (&entries{}).propose, func(error) {}, slog.New(slog.DiscardHandler))
		defer c.Wait()
		defer cancel()
		c.CountActive(64)
		time.AfterFunc(time.Millisecond, func() { c.CountActive(-63) })
		start := time.Now()
		if err := c.Commit(ctx, &pb.FateChange{}); err != nil || time.Since(start) != time.Millisecond {
			t.Errorf("Commit returned %v after %v, want nil after 1ms", err, time.Since(start))
		}
	})
}
