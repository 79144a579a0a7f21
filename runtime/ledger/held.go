package ledger

import (
	"fmt"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// After a backup was restored nobody knows what was delivered since it was made. An item that the
// restored ledger does not know may be new, or may have been delivered and is still at its source,
// because the source keeps its items or had yet to remove this one. So every location is held,
// and takes nothing until somebody says which it is. What is deployed while a location is
// still held may have been deployed after the backup, too, and is held as well.

// hold holds a record since a backup; 0: it does not.
func (m *Machine) hold(record string, backupMs int64) {
	if backupMs == 0 {
		return
	}
	if m.s.Held == nil {
		m.s.Held = map[string]*pb.Hold{}
	}
	m.s.Held[record] = &pb.Hold{BackupMs: backupMs}
}

// heldSince is the time of the backup for which a deployed location is held; 0: none is.
func (m *Machine) heldSince() int64 {
	for record, h := range m.s.Held {
		if r := m.s.Records[record]; r != nil && h.GetBackupMs() != 0 && r.Deployment+1 >= newestVersion(m.s) {
			return h.GetBackupMs() // the same for all of them
		}
	}
	return 0
}

// holdAll holds every location that the state knows.
func (m *Machine) holdAll(backupMs int64) {
	for record := range m.s.Records {
		m.hold(record, backupMs)
	}
}

// releaseLocation lets a held location go on. If what is at its source counts as delivered, its
// owner notes that first.
func (m *Machine) releaseLocation(o *pb.ReleaseLocation) error {
	if o.GetRecord() != "" {
		if h := m.s.Held[o.GetRecord()]; !h.GetDelivered() {
			return fmt.Errorf("release %s: %w", o.GetRecord(), ErrStale)
		}
		delete(m.s.Held, o.GetRecord())
		m.event(&pb.Event{Kind: "location-released", GapMs: -1, Text: m.locationOf(o.GetRecord()) + ": what its source had is noted as delivered"})
		return nil
	}
	record := RecordOf(m.s, o.GetLocation())
	h := m.s.Held[record]
	if h == nil {
		return fmt.Errorf("location %s is not held: %w", o.GetLocation(), ErrUnknown)
	}
	text := "what is not known at its source is new, by order"
	if o.GetDelivered() {
		text = "what its source has counts as delivered, by order"
		m.s.Held[record] = &pb.Hold{BackupMs: h.GetBackupMs(), Delivered: true, ItemKeys: h.GetItemKeys()}
	} else {
		delete(m.s.Held, record)
	}
	m.event(&pb.Event{Kind: "location-released", GapMs: -1, Text: o.GetLocation() + ": " + text})
	return nil
}

// HeldText says why a location is held, and what ends that.
func HeldText(location string, h *pb.Hold) string {
	if h == nil {
		return ""
	}
	at := time.UnixMilli(h.GetBackupMs()).UTC().Format(time.RFC3339)
	if h.GetDelivered() {
		return "what its source has is being noted as delivered; a source that lists nothing, such as a queue, needs `fairlead location release " + location + " --as new`"
	}
	if h.GetBackupMs() == 0 {
		return "a deployment changed how its items are identified, so delivered items look new: `fairlead location release " + location +
			" --as delivered` treats everything at the source as delivered, `--as new` sends it, and a rollback ends the hold"
	}
	return "the ledger is from the backup of " + at + ", and what is at the source may have been delivered since: `fairlead location release " + location + " --as new` sends it, `--as delivered` does not"
}
