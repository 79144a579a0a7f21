package delivery

import "sync"

// maxRun limits the length of a run, so that its changes fit in one ledger entry and a backlog uses
// several processors.
const maxRun = 64

// gatherer forms runs. The first value starts a goroutine, which takes all values that have been added
// by the time it runs, and never waits for more. Safe for concurrent use.
type gatherer[T any] struct {
	spawn   func(func())
	process func([]T)

	mu   sync.Mutex
	open *[]T // the run whose goroutine has not started yet, or nil
}

// add does not block.
func (g *gatherer[T]) add(v T) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open != nil && len(*g.open) < maxRun {
		*g.open = append(*g.open, v)
		return
	}
	run := &[]T{v}
	g.open = run
	g.spawn(func() { g.process(g.take(run)) })
}

func (g *gatherer[T]) take(run *[]T) []T {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open == run {
		g.open = nil
	}
	return *run
}
