// Package adapters manages a node's adapter binaries: it finds them, loads them when they
// are needed, reads what they declare about themselves and their endpoints, saves copies of them,
// reloads those that are rebuilt, and chooses the ones that a deployment pins.
package adapters

import (
	"context"
	"log/slog"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
)

// Binaries are the adapter binaries of a node. Safe for concurrent use.
type Binaries struct {
	dirs   []string
	copies *bincopy.Store // may be nil
	log    *slog.Logger
	pins   config.Pins // set in the result of With

	mu     sync.Mutex
	found  []handler.Binary
	stored []handler.Binary
	// pending has the installed adapters that are not in found yet, by name.
	pending map[string]*pendingAdapter
	// incomplete has the adapters that failed to load while their files were being overwritten.
	incomplete []*pendingAdapter
	// saved has the loaded adapters that went through copies, by name.
	saved map[string]*savedAdapter
	// changes counts the loads and reloads since startup. The next one closes changedCh, which is
	// created lazily.
	changes   uint64
	changedCh chan struct{}
}

// Of returns a Binaries that holds the given binaries.
func Of(found ...handler.Binary) *Binaries { return &Binaries{found: found} }

// List returns all loaded binaries, including unusable ones. The caller must not modify the result.
func (b *Binaries) List() []handler.Binary {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.found // the slice is replaced, never modified
}

// Lookup returns the usable binary of an adapter. The error contains the remedy.
func (b *Binaries) Lookup(adapter string) (handler.Binary, error) {
	return handler.Lookup(b.List(), b.dirs, adapter)
}

// known returns an adapter's binary, or an empty one if this node has none. A stored binary
// describes the endpoints that a deployment removes together with their pin.
func (b *Binaries) known(adapter string) handler.Binary {
	binary, err := b.Lookup(adapter)
	if err == nil {
		return binary
	}
	for _, stored := range slices.Backward(b.Stored()) {
		if stored.Name == adapter {
			return stored
		}
	}
	return handler.Binary{Name: adapter}
}

// SuspendedAt describes where an endpoint keeps a suspended item, as declared by its adapter.
func (b *Binaries) SuspendedAt(adapter string, endpoint map[string]any, key string) string {
	return b.known(adapter).SuspendedAt(endpoint, key)
}

// Replaces reports whether a port is configured to overwrite files, as declared by its adapter.
func (b *Binaries) Replaces(p config.SendPort) bool {
	return b.known(p.Adapter).Send.Roles().Replaces(p.Endpoint)
}

func (b *Binaries) announce() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.announceLocked()
}

func (b *Binaries) announceLocked() {
	b.changes++
	if b.changedCh != nil {
		close(b.changedCh)
		b.changedCh = nil
	}
}

// Changes returns the number of loads and reloads so far, and a channel that the next one closes.
func (b *Binaries) Changes() (count uint64, next <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.changedCh == nil {
		b.changedCh = make(chan struct{})
	}
	return b.changes, b.changedCh
}

// EachArrival calls do after a binary was added or rebuilt, until ctx is done.
func (b *Binaries) EachArrival(ctx context.Context, do func()) {
	_, next := b.Changes()
	stored := len(b.Stored())
	for {
		select {
		case <-ctx.Done():
			return
		case <-next:
			_, next = b.Changes()
			before := stored
			stored = len(b.Stored())
			if stored >= before {
				do()
			}
		}
	}
}
