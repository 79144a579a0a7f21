package program

import (
	"context"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
)

// slowAfter is when a message gives up its turn, so that others start a worker instead of waiting for it.
const slowAfter = 250 * time.Millisecond

// Share is one step's use of the workers that the equal steps of its application have in common.
type Share struct {
	slots Slots
	group *group
}

type group struct {
	key, value any
	close      func() error
	// turns makes a burst for many steps reuse a few workers. One step can take at most half of them.
	turns  Slots
	shares int
}

var (
	groupsMu sync.Mutex
	groups   []*group
)

// Join returns the workers of an equal step that is open, or else own, which must not have started
// any yet. identity lists everything that determines how the workers behave.
func Join[T any](endpoint string, maxProcesses int, own T, closeOwn func() error, identity ...any) (T, *Share) {
	key := []any{appname.Of(endpoint), maxProcesses, identity}
	groupsMu.Lock()
	defer groupsMu.Unlock()
	i := slices.IndexFunc(groups, func(g *group) bool { return reflect.DeepEqual(g.key, key) })
	if i < 0 {
		i = len(groups)
		turns := make(Slots, max(2*maxProcesses, runtime.NumCPU()))
		groups = append(groups, &group{key: key, value: own, close: closeOwn, turns: turns})
	}
	groups[i].shares++
	return groups[i].value.(T), &Share{slots: make(Slots, maxProcesses), group: groups[i]}
}

// Do is like [Slots.Do] for the step's own slots, and also waits for a turn among the equal steps.
func (s *Share) Do(ctx context.Context, overloaded error, process func() error) error {
	return s.slots.Do(ctx, overloaded, func() error {
		return s.group.turns.do(ctx, overloaded, func(release func()) error {
			defer time.AfterFunc(slowAfter, release).Stop()
			return process()
		})
	})
}

// Close closes the workers if no other step uses them. Call it only once.
func (s *Share) Close() error {
	groupsMu.Lock()
	if s.group.shares--; s.group.shares > 0 {
		groupsMu.Unlock()
		return nil
	}
	groups = slices.DeleteFunc(groups, func(g *group) bool { return g == s.group })
	groupsMu.Unlock()
	return s.group.close()
}
