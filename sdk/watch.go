package sdk

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/partnercerts"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// watchInterval is the time between two runs of an endpoint's checks.
const watchInterval = 10 * time.Second

// Watch runs check every few seconds while an endpoint is open, and once when it is examined. A
// non-empty result raises an alert, in addition to that of [Env.Warn]. A check replaces an earlier
// one with the same name.
//
// Call Watch from the endpoint's open function, with its context. Otherwise it does nothing.
//
// Deprecated: For Fairlead's own use.
func Watch(ctx context.Context, name string, check func() (warning string)) {
	if w, ok := ctx.Value(watchKey{}).(*watchList); ok {
		w.mu.Lock()
		defer w.mu.Unlock()
		if !w.sealed {
			w.checks[name] = check
		}
	}
}

type watchKey struct{}

// watchList collects the checks of an endpoint while it opens.
type watchList struct {
	mu     sync.Mutex
	sealed bool // checks no longer changes
	checks map[string]func() string
}

func withWatchList(ctx context.Context) (context.Context, *watchList) {
	w := &watchList{checks: map[string]func() string{}}
	ctx = partnercerts.WithTracker(ctx)
	return context.WithValue(ctx, watchKey{}, w), w
}

// seal ends the collection and returns the names of the checks.
func (w *watchList) seal() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sealed = true
	return slices.Sorted(maps.Keys(w.checks))
}

// run passes the result of each check to warn.
func (w *watchList) run(warn func(code, text string)) {
	for _, name := range w.seal() {
		warn("check:"+name, w.checks[name]())
	}
}

// watch runs the checks in the background until the endpoint closes.
func (e *endpoint) watch(w *watchList) {
	if len(w.seal()) == 0 {
		return
	}
	check := func() error {
		w.run(e.warn)
		return nil
	}
	e.s.spawn(func() {
		for again := true; again; again = pause.For(e.s.accepting, watchInterval) {
			if e.recoverPanic("watch", check) != nil {
				return
			}
		}
	})
}
