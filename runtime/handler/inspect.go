package handler

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Inspect is like Scan for a single file. Any problem is reported in Binary.Err.
func Inspect(ctx context.Context, path string, log *slog.Logger) Binary {
	abs, err := filepath.Abs(path)
	if err != nil {
		return Binary{Path: path, Err: err}
	}
	name, ok := strings.CutPrefix(strings.TrimSuffix(filepath.Base(abs), ".exe"), Prefix)
	if !ok || name == "" {
		return Binary{Path: abs, Err: fmt.Errorf("%s: an adapter's file must be named %sNAME", path, Prefix)}
	}
	return probe(ctx, name, abs, orDiscard(log))
}

// Adapter returns a client for the process, for callers that act as the runtime themselves. Do
// not pass such a process to Start.
func (p *Prepared) Adapter() adapterpb.AdapterClient { return p.inst.adapter }

// Exit describes how the process exited, even if it was killed. It returns nil while the process
// is running.
func (p *Prepared) Exit() *ExitError { return p.inst.proc.exitError(false) }

// Kill kills the process without warning. Close, by contrast, closes its connection first.
// Calling Kill again rechecks a process that has survived.
func (p *Prepared) Kill() error {
	p.taken.Store(true)
	err := p.inst.proc.finish(p.inst.spec.kill)
	_ = p.shut() // it would repeat an error that may be outdated
	return err
}

// HangUp closes the connection after a session. The process must then exit on its own, and is
// killed if it does not.
func (p *Prepared) HangUp() error {
	p.taken.Store(true)
	return p.inst.close(exitTimeout)
}
