package adapters

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
)

// Loading an adapter hashes its file, starts it once to get its description, and copies it. Until
// then the adapter is pending, and only the methods in this file know of it. So call Load before
// deciding that an adapter is missing.

// slowLoad is how long an adapter may take to load before the log mentions it.
const slowLoad = 5 * time.Second

// incompleteEvery is how often the node checks the file of an adapter that was being overwritten.
const incompleteEvery = time.Second

// pendingAdapter is an installed adapter that is not loaded yet.
type pendingAdapter struct {
	name, path string
	// turn has an element while a caller is loading the adapter. It guards the fields below.
	turn    chan struct{}
	program bincopy.Program
	// overwritten means that the version from the node's start is gone.
	overwritten bool
}

// Find lists the adapters in the directories without loading them. copies may be nil.
func Find(dirs []string, copies *bincopy.Store, log *slog.Logger) *Binaries {
	b := &Binaries{dirs: dirs, copies: copies, log: log, pending: map[string]*pendingAdapter{}, saved: map[string]*savedAdapter{}}
	for _, file := range adapterinfo.Files(dirs, log) {
		b.pending[file.Name] = newPending(file.Name, file.Path, copies)
	}
	return b
}

func newPending(name, path string, copies *bincopy.Store) *pendingAdapter {
	return &pendingAdapter{name: name, path: path, program: copies.Hold(path), turn: make(chan struct{}, 1)}
}

// Pending returns the sorted names of the adapters that are not loaded yet, and that wanted selects
// by name and path.
func (b *Binaries) Pending(wanted func(name, path string) bool) (names []string) {
	for _, a := range b.selectPending(wanted) {
		names = append(names, a.name)
	}
	return names
}

// Installed returns the sorted names of the installed adapters that are usable or pending.
func (b *Binaries) Installed() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	names := slices.Collect(maps.Keys(b.pending))
	for _, binary := range b.found {
		if binary.Err == nil {
			names = append(names, binary.Name)
		}
	}
	slices.Sort(names)
	return names
}

func (b *Binaries) selectPending(wanted adapterinfo.Selector) []*pendingAdapter {
	b.mu.Lock()
	all := slices.Collect(maps.Values(b.pending))
	b.mu.Unlock()
	slices.SortFunc(all, func(a, b *pendingAdapter) int { return cmp.Compare(a.name, b.name) })
	return slices.DeleteFunc(all, func(a *pendingAdapter) bool { return !wanted(a.name, a.path) })
}

// Load loads the pending adapters that wanted selects by name and path. It fails only if ctx ends
// first. An adapter that does not work is listed with its error.
func (b *Binaries) Load(ctx context.Context, wanted func(name, path string) bool) error {
	chosen := b.selectPending(wanted)
	if len(chosen) == 0 {
		return nil
	}
	adapterinfo.Each(chosen, func(a **pendingAdapter) { b.load(ctx, *a) })
	b.announce()
	if left := b.Pending(wanted); len(left) > 0 {
		return fmt.Errorf("adapter %s has not loaded yet: %w", left[0], ctx.Err())
	}
	return nil
}

// LoadRest loads all pending adapters. It is for the background, and loads one at a time.
func (b *Binaries) LoadRest(ctx context.Context) {
	rest := b.selectPending(adapterinfo.All)
	for _, a := range rest {
		b.load(ctx, a)
	}
	if len(rest) > 0 && ctx.Err() == nil {
		b.announce() // only once, because every group plans again
		b.log.Info("loaded the remaining adapters", "count", len(rest))
	}
}

// load returns once the adapter is loaded, by this call or another. If ctx ends first, the adapter
// stays pending for the next caller.
func (b *Binaries) load(ctx context.Context, a *pendingAdapter) {
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-ctx.Done():
		return
	}
	if ctx.Err() != nil || !b.isPending(a) {
		return
	}
	slow := time.AfterFunc(slowLoad, func() { b.log.Warn("adapter is slow to load; still waiting", "path", a.path) })
	defer slow.Stop()
	binary := b.describe(ctx, a)
	switch {
	case binary.Err == nil:
		b.add(a, binary, b.copies.SaveHeld(a.program, binary.SHA256))
	case ctx.Err() == nil:
		b.log.Warn("adapter cannot be used", "path", a.path, "error", binary.Err)
		b.copies.Release(a.program)
		b.add(a, binary, bincopy.Program{})
		if a.overwritten || a.program.Changed() {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.incomplete = append(b.incomplete, a)
		}
	}
}

// RetryIncomplete loads an adapter again whenever its file changes, if it failed to load while it was
// being overwritten. It returns when ctx is done.
func (b *Binaries) RetryIncomplete(ctx context.Context) {
	pause.Every(ctx, incompleteEvery, func() {
		b.mu.Lock()
		incomplete := slices.Clone(b.incomplete)
		b.mu.Unlock()
		for _, failed := range incomplete {
			info, err := os.Stat(failed.path)
			exists := err == nil && info.Mode().IsRegular()
			if exists && failed.program.Changed() {
				b.load(ctx, b.makePending(failed))
				b.announce()
			}
		}
	})
}

// makePending forgets that an adapter has failed to load.
func (b *Binaries) makePending(failed *pendingAdapter) *pendingAdapter {
	a := newPending(failed.name, failed.path, b.copies)
	a.overwritten = true
	b.mu.Lock()
	defer b.mu.Unlock()
	b.incomplete = slices.DeleteFunc(b.incomplete, func(other *pendingAdapter) bool { return other == failed })
	b.found = slices.DeleteFunc(slices.Clone(b.found), func(binary handler.Binary) bool { return binary.Name == a.name })
	b.pending[a.name] = a
	return a
}

// describe returns the version that was installed when the node started. If that version is gone or
// does not work, it falls back to the current file.
func (b *Binaries) describe(ctx context.Context, a *pendingAdapter) handler.Binary {
	if held := a.program.Path(); held != a.path {
		sum, _ := bincopy.Checksum(held) // Describe refuses an empty one
		binary, err := handler.Describe(ctx, held, sum, b.log)
		if err == nil && binary.Name == a.name {
			binary.Path = a.path
			return binary
		}
		if ctx.Err() != nil {
			return handler.Binary{Err: ctx.Err()}
		}
	}
	if a.program.Changed() {
		b.copies.Release(a.program)
		a.program, a.overwritten = b.copies.Hold(a.path), true
	}
	return handler.Inspect(ctx, a.path, b.log)
}

func (b *Binaries) isPending(a *pendingAdapter) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.pending[a.name] == a
}

// add records the result of loading an adapter.
func (b *Binaries) add(a *pendingAdapter, binary handler.Binary, program bincopy.Program) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.pending[a.name] != a {
		return // a rebuilt adapter has taken its place
	}
	delete(b.pending, a.name)
	if b.copies != nil && binary.Err == nil {
		binary.Copy = program.Copy
		b.saved[a.name] = &savedAdapter{program: program}
	}
	found := append(slices.Clone(b.found), binary)
	slices.SortStableFunc(found, func(a, b handler.Binary) int { return cmp.Compare(a.Name, b.Name) })
	b.found = found
}
