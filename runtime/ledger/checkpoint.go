package ledger

import (
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A checkpoint is an adapter's position in its source, from which the next owner continues.

// VersionOfCheckpoints is the first version that stores Record.checkpoint.
const VersionOfCheckpoints = 5

// checkCheckpoint rejects a checkpoint that would not be stored.
func (m *Machine) checkCheckpoint(c *pb.FateChange) error {
	if c.GetCheckpoint() == nil {
		return nil
	}
	if m.s.Version < VersionOfCheckpoints || m.s.Records[c.GetLocation()] == nil {
		return fmt.Errorf("checkpoint of %q: %w", c.GetLocation(), ErrUnknown)
	}
	return nil
}

// saveCheckpoint applies a change if it is a checkpoint. The epoch fences former owners, and the
// serial discards a delayed proposal of the current one.
func (m *Machine) saveCheckpoint(c *pb.FateChange) {
	next := c.GetCheckpoint()
	if next == nil {
		return
	}
	r := m.s.Records[c.GetLocation()]
	if next.GetIncarnation() != r.GetCheckpoint().GetIncarnation() || next.GetSerial() > r.GetCheckpoint().GetSerial() {
		r.Checkpoint = next
	}
}
