package handler

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/profiling"
)

// Pprof returns a profile of the process.
func (h *Handler) Pprof(ctx context.Context, kind string, duration time.Duration) ([]byte, error) {
	return profiling.Fetch(ctx, h.inst.conn, kind, duration)
}

// Pprof returns a profile of the process.
func (p *Prepared) Pprof(ctx context.Context, kind string, duration time.Duration) ([]byte, error) {
	return profiling.Fetch(ctx, p.inst.conn, kind, duration)
}
