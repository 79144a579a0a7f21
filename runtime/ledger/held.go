package ledger

import (
	"fmt"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// After a restore, the ledger does not know what was delivered since the backup. An unknown item
// may be new, or it may have been delivered and still be at its source, because the source keeps
// its items or had not yet removed this one. Every location is therefore put on hold and picks
// up nothing until an operator releases it, usually with the time at which the old cluster stopped.
// A location that is deployed while another is still on hold is put on hold too, because it may also
// have been deployed after the backup.

// hold puts a record on hold because of the backup taken at backupMs. It does nothing if that is 0.
func (m *Machine) hold(record string, backupMs int64) {
	if backupMs == 0 {
		return
	}
	m.s.Records[record].RestoredMs = m.at
	m.setHold(record, &pb.Hold{BackupMs: backupMs, Start: m.s.Held[record].GetStart()})
}

func (m *Machine) setHold(record string, h *pb.Hold) {
	if m.s.Held == nil {
		m.s.Held = map[string]*pb.Hold{}
	}
	if isSkipping(h) {
		h.SkipUntilMs = m.at + skipWindow.Milliseconds()
	}
	m.s.Held[record] = h
}

// heldSince returns the time of the backup that put a deployed location on hold, or 0 if there
// is no such location.
func (m *Machine) heldSince() int64 {
	for record, h := range m.s.Held {
		r := m.s.Records[record]
		if r == nil || h.GetBackupMs() == 0 {
			continue
		}
		// While a deployment is being applied, its records still have the previous version.
		if r.Deployment+1 >= newestVersion(m.s) {
			return h.GetBackupMs() // the same for all holds
		}
	}
	return 0
}

// holdAll puts every known location on hold.
func (m *Machine) holdAll(backupMs int64) {
	for record := range m.s.Records {
		m.hold(record, backupMs)
	}
}

// releaseLocation ends a location's hold. If the items at its source are to be treated as
// delivered, the hold lasts until the owner has recorded them.
func (m *Machine) releaseLocation(o *pb.ReleaseLocation) error {
	if o.GetCaughtUp() != "" {
		m.doubtUntil(o.GetCaughtUp(), 0)
		return nil
	}
	if o.GetRecord() != "" { // the owner reports that it has recorded the items
		h := m.s.Held[o.GetRecord()]
		if !h.GetDelivered() {
			return fmt.Errorf("release %s: %w", o.GetRecord(), ErrStale)
		}
		text := "existing items were marked as delivered"
		if h.GetStart() {
			text = m.skippedText(o)
		}
		delete(m.s.Held, o.GetRecord())
		m.doubtUntil(o.GetRecord(), 0)
		location := m.locationOf(o.GetRecord())
		m.event(&pb.Event{Kind: "location-released", Subject: aboutLocation(location), GapMs: -1, Text: location + ": " + text})
		return nil
	}
	record := RecordOf(m.s, o.GetLocation())
	h := m.s.Held[record]
	if h == nil {
		return fmt.Errorf("location %s is not on hold: %w", o.GetLocation(), ErrUnknown)
	}
	text := "an operator chose to treat unknown items as new"
	if o.GetDelivered() {
		text = "an operator chose to treat existing items as delivered"
		m.setHold(record, &pb.Hold{BackupMs: h.GetBackupMs(), Delivered: true, ItemKeys: h.GetItemKeys(), Start: h.GetStart()})
	} else {
		delete(m.s.Held, record)
	}
	m.doubtUntil(record, o.GetStoppedMs())
	if ms := o.GetStoppedMs(); ms != 0 {
		earlier := "are in doubt"
		if o.GetDelivered() {
			earlier = "are not sent"
		}
		text = "unknown items that arrived until " + time.UnixMilli(ms).UTC().Format(time.RFC3339) + " " + earlier + ", and later ones are new"
	}
	m.event(&pb.Event{Kind: "location-released", Subject: aboutLocation(o.GetLocation()), GapMs: -1, Text: o.GetLocation() + ": " + text})
	return nil
}

// HeldText explains why a location is on hold and how to release it.
func HeldText(location string, h *pb.Hold) string {
	if h == nil {
		return ""
	}
	at := time.UnixMilli(h.GetBackupMs()).UTC().Format(time.RFC3339)
	if isSkipping(h) {
		until := time.UnixMilli(h.GetSkipUntilMs()).UTC().Format(time.RFC3339)
		return "start: new skips the existing items if the source is listed by " + until + " and the location keeps all items after delivery; " +
			"after that time, `fairlead location release " + location + " --as delivered` skips everything at the source, and `--as new` sends it"
	}
	if h.GetDelivered() {
		return "the items at its source are being marked as delivered; if the source cannot be listed, such as a queue, run `fairlead location release " + location + " --as new`"
	}
	if h.GetStart() {
		return "start: new was interrupted, or the location continues a flow that has already run, so its source may have undelivered items: `fairlead location release " + location +
			" --as new` sends the existing items, `--as delivered` skips them"
	}
	if h.GetBackupMs() == 0 {
		return "a deployment changed how its items are identified, so delivered items look new: `fairlead location release " + location +
			" --as delivered` skips the items at the source, or suspends them if the location removes its items, `--as new` sends them, and a rollback ends the hold"
	}
	return "the ledger was restored from the backup of " + at + ", so items at the source may already have been delivered: " +
		"run `fairlead location release --all --stopped-at TIME` with the time at which the old cluster stopped"
}
