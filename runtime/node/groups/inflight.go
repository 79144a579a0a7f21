package groups

import (
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/exchange"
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

// Resend starts a new message at a location that this node runs.
func (gs *Groups) Resend(ctx context.Context, m exchange.Resend) error {
	for _, e := range gs.exchanges() {
		if e.Runs(m.Location) {
			return e.Resend(ctx, m)
		}
	}
	return fmt.Errorf("location %s is not running on %s; check `fairlead location show %[1]s`", m.Location, gs.cfg.Node)
}
