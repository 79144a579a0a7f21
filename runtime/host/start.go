package host

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// preconditionInterval is how often a failing precondition is checked again.
const preconditionInterval = 200 * time.Millisecond

var errPrecondition = errors.New("the precondition failed during the start")

// SetStartTimeout replaces Config.StartTimeout for later starts.
func (h *Host) SetStartTimeout(d time.Duration) { h.startLimit.Store(int64(cmp.Or(d, launchTimeout))) }

func (h *Host) startTimeout() time.Duration { return time.Duration(h.startLimit.Load()) }

func (h *Host) precondition(ctx context.Context) error {
	if h.cfg.Precondition == nil {
		return nil
	}
	return h.cfg.Precondition(ctx)
}

// awaitPrecondition waits until the precondition holds, and returns false if ctx is done first. It
// reports each failure, and then nil.
func (h *Host) awaitPrecondition(ctx context.Context, report func(error)) bool {
	for err := h.precondition(ctx); err != nil; {
		report(err)
		if !pause.For(ctx, preconditionInterval) {
			return false
		}
		if err = h.precondition(ctx); err == nil {
			report(nil)
		}
	}
	return true
}
