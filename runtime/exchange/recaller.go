package exchange

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// recaller picks up the items that operators have resumed or discarded, and asks the source for them.
type recaller struct {
	location, record string
	suspended        func(record string) int // see Config.Suspended
	intake           *guardedIntake
	handler          *sources.Handler
}

// applyCommands reloads from the replica the fates of items that are no longer suspended, and reports
// whether there were any.
func (c *recaller) applyCommands() (found bool) {
	// Comparing counts avoids scanning up to a million items, which takes seconds. If a command and a new
	// suspension cancel out, the command is detected as soon as this owner has counted the suspension.
	if c.suspended != nil && c.suspended(c.record) == ask(c.intake, func(m *intake.Machine) int { return m.Fates.Suspended() }) {
		return false
	}
	keys := c.intake.lock().Fates.Keys(func(s pb.Fate_State) bool { return s == pb.Fate_SUSPENDED })
	c.intake.unlock()
	for _, key := range keys {
		found = c.intake.ApplyCommand(key) || found
	}
	return found
}

// request asks the source to offer again the resumed and discarded items that it had set aside.
func (c *recaller) request(ctx context.Context) {
	for _, key := range ask(c.intake, func(m *intake.Machine) []string { return m.Recalls.DueRecalls() }) {
		if !c.handler.Notify(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Recall{Recall: &adapterpb.Recall{Location: c.location, Key: key}}}) {
			return // the next handler will be asked
		}
	}
}
