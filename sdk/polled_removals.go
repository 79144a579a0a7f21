package sdk

import (
	"context"
	"maps"
	"slices"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// removedMemory exceeds the minute after which the runtime takes a missing item for gone. Until a later
// listing, an item that a power cut has brought back must not be hidden as unstable.
const removedMemory = 2 * time.Minute

type removedItem struct {
	version string
	at      time.Time
}

// maxRemoved limits that memory for a very busy source.
const maxRemoved = 50_000

func (l *polled) forgetRemovedLocked(listed time.Time) {
	crowded := len(l.removed) > maxRemoved
	maps.DeleteFunc(l.removed, func(key string, r removedItem) bool {
		return !l.settled[key] && (crowded || listed.Sub(r.at) > removedMemory)
	})
}

// confirmRemovals answers Poll.confirm. A failure is no alert, because the source may be closed outside
// its schedule.
func (l *polled) confirmRemovals() {
	_, paged := l.src.(PagedSource)
	if _, hasPosition := l.src.(Positioner); paged || hasPosition {
		return // listing would move it forward
	}
	l.s.begin()
	defer l.s.end()
	var items []Item
	err := l.inGate(l.s.accepting, func(ctx context.Context) error {
		return l.callUnlessThrottled(ctx, "list", listTimeout, func(ctx context.Context) (err error) {
			items, err = l.src.List(ctx)
			return err
		})
	})
	if err != nil {
		l.log.Debug("cannot confirm removals", "error", errorText(err))
		return
	}
	keys := make([]string, len(items))
	l.mu.Lock()
	for i, it := range items {
		keys[i] = wireKey(it.Key)
		if e := l.items[keys[i]]; e != nil {
			e.item.Handle = it.Handle // the old one may be from a connection that has ended
		}
	}
	l.mu.Unlock()
	emit := func(keys []string, final bool) {
		listing := &adapterpb.Listing{Location: l.name, Confirming: true, UnstableKeys: keys, Final: final}
		l.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: listing}})
	}
	for chunk := range slices.Chunk(keys, chunkItems) {
		emit(chunk, false)
	}
	emit(nil, true)
}
