package ledger

import (
	"cmp"
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// versionOfNamedSuspensions is the first version in which the event of a suspension names the
// message. Until then, it must have the text that older nodes store.
const versionOfNamedSuspensions = 7

// describeItem names the item of an applied change in an event.
func (m *Machine) describeItem(c *pb.FateChange) string {
	f := m.s.Locations[c.GetLocation()].GetFates()[c.GetKey()]
	if m.s.Version < versionOfNamedSuspensions || f.GetMessageId() == "" {
		return fmt.Sprintf("item %q", c.GetKey())
	}
	return fmt.Sprintf("message %s (%s)", f.GetMessageId(), cmp.Or(f.Details().GetName(), c.GetKey()))
}

// keepSuspensionTime keeps the time of an item that stays suspended. An amended reason, such as that
// the item has left its source, is not a new failure.
func (m *Machine) keepSuspensionTime(now, next *pb.Fate) {
	staysSuspended := now.GetState() == pb.Fate_SUSPENDED && next.GetState() == pb.Fate_SUSPENDED
	changed := next != now // a stored fate must not be written to
	if staysSuspended && changed && m.s.Version >= VersionOfAlertUpdates {
		next.SuspendedAtMs = now.SuspendedAtMs
	}
}
