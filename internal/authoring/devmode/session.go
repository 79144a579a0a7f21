package devmode

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

const (
	// interval is the time between two checks of the files and messages.
	interval    = 250 * time.Millisecond
	callTimeout = 2 * time.Minute
)

// Kinds of [Line].
const (
	Deployed  = "deployed"
	Reloaded  = "reloaded"
	Debug     = "debug"
	Watching  = "watching"
	Waiting   = "waiting"
	Delivered = "delivered"
	Dropped   = "dropped"
	Skipped   = "skipped"
	Split     = "split"
	Retrying  = "retrying"
	Suspended = "suspended"
	Warning   = "warning"
	Error     = "error"
	Resolved  = "resolved"
)

// Line is one line of output.
type Line struct {
	At   time.Time `json:"at"`
	Kind string    `json:"kind"`
	Text string    `json:"text"`
}

// Printer shows a line to the user.
type Printer func(Line)

// Serialized returns a Printer that is safe for concurrent use.
func (p Printer) Serialized() Printer {
	var mu sync.Mutex
	return func(l Line) {
		mu.Lock()
		defer mu.Unlock()
		p(l)
	}
}

func (p Printer) printf(kind, format string, args ...any) {
	p(Line{time.Now(), kind, fmt.Sprintf(format, args...)})
}

// Session connects an application's files to a running node.
type Session struct {
	Client *api.Client
	// LoadedAdapters is the node's method of that name. Asking Client would load all adapters.
	LoadedAdapters func(context.Context) ([]api.Adapter, error)
	// Dir is the application's directory.
	Dir string
	// Load reads the files, with overrides as in --set.
	Load    func(set ...string) (*config.Merged, error)
	Secrets map[string]string
	Print   Printer
}

// Run deploys the application and reports what it does, until ctx is done.
func (s Session) Run(ctx context.Context) error {
	r, f := &reloader{Session: s}, newFeed(s.Client, s.Print)
	if err := s.prepare(ctx); err != nil && ctx.Err() == nil {
		return err
	}
	for again := ctx.Err() == nil; again; again = pause.For(ctx, interval) {
		call, cancel := context.WithTimeout(ctx, callTimeout)
		r.reportRebuilt(call)
		if r.check(call); r.running != "" {
			f.reportMessages(call)
			f.reportStatus(call)
		}
		cancel()
	}
	return nil
}

func (s Session) prepare(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := retry(ctx, func() error { return s.Client.Ready(ctx) }); err != nil {
		return fmt.Errorf("wait for the node: %w", err)
	}
	for name, value := range s.Secrets {
		if err := retry(ctx, func() error { return s.Client.SetSecret(ctx, name, value) }); err != nil {
			return fmt.Errorf("set secret %s: %w", name, err)
		}
	}
	return nil
}

// retry repeats a call while the node is unavailable.
func retry(ctx context.Context, call func() error) error {
	for {
		err := call()
		if p, ok := errors.AsType[*api.Problem](err); err == nil || ok && p.Status != http.StatusServiceUnavailable || !pause.For(ctx, interval) {
			return err
		}
	}
}
