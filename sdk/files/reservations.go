package files

import (
	"fmt"
	"path"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// reservationLimit expires a reservation whose receipt was never resolved in this process. It
// exceeds the combined timeouts of Stage and Publish.
const reservationLimit = 3 * time.Hour

// reservation serializes messages whose short temporary names collide. The names have only 30
// bits, and a staged file outlives the call that wrote it.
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
func (k *sink) reserve(s *staged) (err error) {
	for _, name := range shortNames(s) {
		k.reserved.update(name, func(held *reservation) {
			if held.id != s.id && time.Now().Before(held.until) {
				err = sdk.Busy(fmt.Errorf("message %s is using the temporary name %s", held.id, name))
				return
			}
			*held = reservation{s.id, time.Now().Add(reservationLimit)}
		})
	}
	return err
}

// unreserve frees the names that reserve has taken, even if it failed.
func (k *sink) unreserve(s *staged) {
	for _, name := range shortNames(s) {
		if k.reserved.get(name).id == s.id {
			k.reserved.remove(name)
		}
	}
}
