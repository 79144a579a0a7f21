package files

import (
	"fmt"
	"maps"
	"path"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// reservationLimit expires a reservation whose receipt was never resolved in this process. It
// exceeds the combined timeouts of Stage and Publish.
const reservationLimit = 3 * time.Hour

// reservations serializes messages whose short temporary names collide. The names have only 30
// bits, and a staged file outlives the call that wrote it. The zero value is ready to use.
type reservations struct {
	mu     sync.Mutex
	byName map[string]reservation
}

type reservation struct {
	id    string
	until time.Time
}

// shortNames returns the names on the server that an attempt may use, if they are short.
func shortNames(s *staged) []string {
	if s.names != NamesShort {
		return nil
	}
	names := []string{path.Join(s.temporary, sharedName(s.id))}
	if s.hasReceipt() {
		names = append(append(names, s.stagedPath(), s.scratch()), s.markers()...)
	}
	for i, name := range names {
		names[i] = Short(name)
	}
	return names
}

// reserve returns an error that is [sdk.Busy] while another message uses one of the names. It does
// not wait, because the other message may need this call's slot to finish.
func (k *sink) reserve(s *staged) error {
	names := shortNames(s)
	if names == nil {
		return nil
	}
	r, now := &k.reserved, time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.byName, func(_ string, held reservation) bool { return now.After(held.until) })
	for _, name := range names {
		if held, ok := r.byName[name]; ok && held.id != s.id {
			return sdk.Busy(fmt.Errorf("message %s is using the temporary name %s", held.id, name))
		}
	}
	if r.byName == nil {
		r.byName = map[string]reservation{}
	}
	for _, name := range names {
		r.byName[name] = reservation{s.id, now.Add(reservationLimit)}
	}
	return nil
}

func (k *sink) unreserve(s *staged) {
	for _, name := range shortNames(s) {
		k.reserved.mu.Lock()
		if k.reserved.byName[name].id == s.id {
			delete(k.reserved.byName, name)
		}
		k.reserved.mu.Unlock()
	}
}
