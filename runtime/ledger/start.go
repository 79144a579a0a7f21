package ledger

import (
	"fmt"
	"slices"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

// A location with start: new is put on hold by the same entry that creates its record, so no poll
// can come first. Its owner records the items at the source as skipped, and then ends the hold.
// A record is created only once, so nothing repeats this.

// versionOfStarts is the first version with Source.start_new.
const versionOfStarts = 7

// skipWindow is how long a decision to skip the existing items is valid. A later listing has items
// that arrived in the meantime, so an operator must decide again.
const skipWindow = 10 * time.Minute

// reasonSkipped marks the fate of a skipped item. It is stored, so it must not change.
const reasonSkipped = "skipped by start: new"

// IsSkipped reports whether an item predates its location. It must be neither delivered nor settled.
func IsSkipped(f *pb.Fate) bool {
	return f.GetState() == pb.Fate_DISCARDED && f.GetReason() == reasonSkipped
}

// StartHolds returns the holds that start: new causes in a planned deployment, by location.
// inherited is the result of RecordsFor, and successions that of Successions.
func StartHolds(s *pb.State, d *pb.Deploy, inherited map[string]string, successions map[string]Succession) map[string]*pb.Hold {
	if s.GetVersion() < versionOfStarts {
		return nil
	}
	holds := map[string]*pb.Hold{}
	for location, source := range d.GetSources() {
		record := inherited[location]
		_, returning := LocationOf(s, record)
		interrupted := returning || !source.GetStartNew()
		switch {
		case interrupted && isSkipping(s.Held[record]):
			holds[location] = &pb.Hold{Start: true}
		case source.GetStartNew() && record == "":
			// The items may be the backlog of a running flow, which only an operator may skip.
			continues := continuesFlow(s, d, location, successions[location].Predecessors)
			holds[location] = &pb.Hold{Start: true, Delivered: !continues}
		}
	}
	return holds
}

// continuesFlow reports whether a starting location has run on another source, or takes
// over items from another location.
func continuesFlow(s *pb.State, d *pb.Deploy, location string, predecessors []string) bool {
	folder := d.GetSources()[location].GetFolder()
	for key, r := range s.GetRecords() {
		if isSkipping(s.Held[key]) {
			continue // it never started, perhaps because of a wrong address
		}
		sameLocation := r.Location == location || r.Location == d.GetRenamed()[location]
		sharesItems := slices.Contains(predecessors, key) && nested(r.Folder, folder)
		if sameLocation || sharesItems {
			return true
		}
	}
	return false
}

func isSkipping(h *pb.Hold) bool { return h.GetStart() && h.GetDelivered() }

// holdForStart applies the result of StartHolds. The locations must already have their records.
func (m *Machine) holdForStart(holds map[string]*pb.Hold) {
	for location, h := range holds {
		record := RecordOf(m.s, location)
		h.BackupMs = m.s.Held[record].GetBackupMs()
		if h.BackupMs != 0 { // the location may have started after the backup
			h.Delivered = false
		}
		m.setHold(record, h)
	}
}

// skippedText reports the items that all owners of a record have skipped, and those that remain.
func (m *Machine) skippedText(o *pb.ReleaseLocation) string {
	skipped := 0
	for _, f := range m.s.Locations[o.GetRecord()].GetFates() {
		if IsSkipped(f) {
			skipped++
		}
	}
	text := fmt.Sprintf("skipped %s because of start: new", humanize.Plural(skipped, "existing item"))
	if rest := o.GetNotSkipped(); rest != "" {
		text += "; not skipped, and will be delivered when ready: " + rest
	}
	return text
}
