package transform

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/sdk"
)

const idleTimeout = time.Minute

// pool starts workers on demand, and stops those that stay idle.
type pool struct {
	setup setup
	idle  program.Pool[*process]
}

func newPool(s setup) *pool {
	return &pool{setup: s, idle: program.Pool[*process]{IdleTimeout: idleTimeout, Stop: (*process).stop}}
}

func (p *pool) run(ctx context.Context, j job, content io.ReaderAt, output io.Writer) (reply, error) {
	w, err := p.take(j.isRetry)
	if err != nil {
		return reply{}, sdk.Busy(fmt.Errorf("start a worker process: %w", err))
	}
	keepAlive := context.AfterFunc(ctx, w.kill)
	r, err := w.run(j, io.NewSectionReader(content, 0, j.Size), output)
	if keepAlive() && err == nil && !r.Retire {
		p.idle.Put(w)
	} else {
		w.stop()
	}
	switch {
	case err == nil:
		return r, r.Error.restore()
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case errors.Is(err, errCrashed):
		err = w.explainExit()
	}
	return reply{}, err
}

// take starts a new worker for a retry, because the idle ones may be dead too.
func (p *pool) take(isRetry bool) (*process, error) {
	if isRetry {
		return startProcess(p.setup)
	}
	if w, ok := p.idle.Take(); ok {
		return w, nil
	}
	return startProcess(p.setup)
}

func (p *pool) close() error {
	p.idle.Close()
	return nil
}
