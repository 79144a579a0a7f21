package dependencies

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// state is the debounced result of a dependency's checks.
type state struct {
	// since is the time of the last change, or zero before the first result.
	since time.Time
	// failure is empty while the dependency is met.
	failure string
	// streak counts the consecutive checks that contradict the state.
	streak int
	last   error
}

// after returns the state after a check. Initially one pass is enough, so that hosts start quickly.
// One failure is not, because the host may already be running.
func (s state) after(err error, threshold int, now time.Time) state {
	next := state{since: now, last: err}
	if err != nil {
		next.failure = strings.ToValidUTF8(mask.Data(err.Error()), "?")
	}
	switch {
	case s.since.IsZero() && err == nil:
	case (err != nil) == (s.failure != ""):
		next.since = s.since
	case s.streak+1 < threshold && !errors.Is(err, errNotMounted):
		next.since, next.failure, next.streak = s.since, s.failure, s.streak+1
	}
	return next
}

// err returns why nothing may start, or nil.
func (s state) err() error {
	switch {
	case s.last != nil:
		return s.last
	case s.failure != "":
		return errors.New(s.failure)
	case s.since.IsZero():
		return errors.New("not checked yet")
	}
	return nil
}

// probe repeats one check.
type probe struct {
	spec config.Dependency
	stop context.CancelFunc
	log  *slog.Logger

	mu    sync.Mutex
	state state
}

// current returns the zero state for a nil probe.
func (p *probe) current() state {
	if p == nil {
		return state{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

func (p *probe) run(ctx context.Context, c *checker) {
	for {
		err := c.check(ctx, p.spec)
		if ctx.Err() != nil {
			return
		}
		now, every := time.Now(), p.spec.Every.D()
		p.observe(err, now)
		// All nodes check at the same wall times, so they see a shared server fail in the same round.
		if !pause.For(ctx, now.Truncate(every).Add(every).Sub(now)) {
			return
		}
	}
}

func (p *probe) observe(err error, now time.Time) {
	p.mu.Lock()
	was, is := p.state, p.state.after(err, p.spec.Threshold, now)
	p.state = is
	p.mu.Unlock()
	switch {
	case was.failure == "" && is.failure != "":
		p.log.Error("dependency failed; its hosts cannot run on this node", "error", err)
	case was.failure != "" && is.failure == "":
		p.log.Info("dependency recovered")
	case is.failure == "" && is.streak == 1:
		p.log.Warn("dependency check failed", "error", err, "threshold", p.spec.Threshold)
	}
}
