package adaptercase

import (
	"errors"
	"io"
	"log/slog"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// startTries is the number of attempts to start a process that times out during the handshake.
// Checks run concurrently, and an interpreter can be slow to start on a busy machine. The
// runtime also retries.
const startTries = 3

// launcher returns a function that starts the binary the same way the runtime does.
func launcher(b handler.Binary) func(testing.TB) adaptertest.Process {
	return func(t testing.TB) adaptertest.Process {
		t.Helper()
		return &program{t: t, p: prepare(t, b, t.Output(), slog.LevelInfo)}
	}
}

func prepare(t testing.TB, b handler.Binary, log io.Writer, level slog.Level) *handler.Prepared {
	t.Helper()
	spec := handler.PrepareSpec{Binary: b, Log: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: level}))}
	p, err := handler.Prepare(t.Context(), spec)
	for range startTries - 1 {
		if !errors.Is(err, handler.ErrStartTimeout) {
			break
		}
		p, err = handler.Prepare(t.Context(), spec)
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

type program struct {
	t testing.TB
	p *handler.Prepared
}

var _ adaptertest.Process = (*program)(nil)

func (p *program) Client() adapterpb.AdapterClient { return p.p.Adapter() }
func (p *program) Done() <-chan struct{}           { return p.p.Done() }
func (p *program) Code() int                       { return p.p.Exit().Code }

func (p *program) HangUp() {
	if err := p.p.HangUp(); err != nil {
		p.t.Errorf("disconnect from the adapter process: %v", err)
	}
}

func (p *program) Kill() {
	if err := p.p.Kill(); err != nil {
		p.t.Errorf("kill the adapter process: %v", err)
	}
}
