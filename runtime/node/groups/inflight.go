package groups

import (
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/stored"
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

// AtSource returns the items that a location on this node skips or has yet to pick up.
func (gs *Groups) AtSource(location string) (all []exchange.AtSource) {
	for _, e := range gs.exchanges() {
		all = append(all, e.AtSource(location)...)
	}
	return all
}

// Stored returns the messages in the stores of the locations that run on this node.
func (gs *Groups) Stored() (all []stored.Location) {
	for _, e := range gs.exchanges() {
		all = append(all, e.Stored()...)
	}
	return all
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
	e, err := gs.exchangeRunning(m.Location)
	if err != nil {
		return err
	}
	return e.Resend(ctx, m)
}

// Replace replaces a suspended message at a location that this node runs.
func (gs *Groups) Replace(ctx context.Context, m exchange.Replacement) (*exchange.Replaced, error) {
	e, err := gs.exchangeRunning(m.Location)
	if err != nil {
		return nil, err
	}
	return e.Replace(ctx, m)
}

func (gs *Groups) exchangeRunning(location string) (*exchange.Exchange, error) {
	for _, e := range gs.exchanges() {
		if e.Runs(location) {
			return e, nil
		}
	}
	return nil, fmt.Errorf("location %s is not running on %s; check `fairlead location show %[1]s`", location, gs.cfg.Node)
}

// Retry immediately retries a message that is waiting on this node.
func (gs *Groups) Retry(location, key string) error {
	for _, e := range gs.exchanges() {
		if e.Runs(location) {
			return e.Retry(location, key)
		}
	}
	return fmt.Errorf("location %s is not running on %s; try again", location, gs.cfg.Node)
}
