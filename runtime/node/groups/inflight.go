package groups

import (
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// Describe returns the state of an item that this node is delivering.
func (gs *Groups) Describe(location, key string) (m api.Message, ok bool) {
	for _, e := range gs.exchanges() {
		if m, ok = e.Describe(location, key); ok {
			break
		}
	}
	return m, ok
}

// Suspend suspends a message that this node is delivering.
func (gs *Groups) Suspend(ctx context.Context, location, key, reason string) error {
	for _, e := range gs.exchanges() {
		if e.Runs(location) {
			return e.Suspend(ctx, location, key, reason)
		}
	}
	return fmt.Errorf("location %s is not running on %s; try again", location, gs.cfg.Node)
}
