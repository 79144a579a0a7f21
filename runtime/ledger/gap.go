package ledger

import (
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A gap is the end of the log that a restore or a recovery has lost. Messages may have been sent
// during the gap without the ledger knowing.

// versionOfGaps is the first version in which a resume also covers sends that have no intent yet.
const versionOfGaps = 6

// doubtUnfinished puts every unfinished send in doubt. After a restore or a recovery, the ledger
// lacks its last entries, so it no longer proves that anything is unsent.
func (m *Machine) doubtUnfinished() {
	for record, l := range m.s.Locations {
		for key, f := range l.GetFates() {
			if !isUnfinished(f) {
				continue
			}
			next := clone(f)
			changeDetails(next, func(d *pb.FateDetails) {
				d.Gap = pb.FateDetails_IN_DOUBT
				doubtSends(d)
			})
			if next.State == pb.Fate_SUSPENDED {
				next.PackDetails()
			}
			m.setFate(record, key, next)
		}
	}
}

// doubtSends resets the progress at each port to NONE, which means that it may have the message.
func doubtSends(d *pb.FateDetails) {
	for _, p := range d.GetProgress() {
		// A receipt can be published only once, and an answered call is not repeated.
		if p.State != pb.Progress_STAGED && p.State != pb.Progress_ANSWERED {
			p.State = pb.Progress_NONE
		}
		if result := p.GetResult().GetFate(); result != nil {
			changeDetails(result, doubtSends)
		}
	}
	for _, part := range d.GetParts().GetOpen() {
		if part.GetFate() != nil {
			changeDetails(part.Fate, doubtSends)
		}
	}
}

// permitGap records that an operator's resume also permits the item's sends that have no intent
// yet. Without it, an ordered item would need one resume for each part.
func permitGap(f *pb.Fate) {
	if f.GetGap() == pb.FateDetails_IN_DOUBT {
		changeDetails(f, func(d *pb.FateDetails) { d.Gap = pb.FateDetails_RESUMED })
	}
}

// setGap marks the new fate of an item that may have been delivered during a gap.
func setGap(f *pb.Fate, i *pb.Intend) {
	if i.Gap == pb.FateDetails_NONE {
		return
	}
	changeDetails(f, func(d *pb.FateDetails) {
		d.Gap = i.Gap
		d.LostId = i.LostId
	})
}

// doubtUntil sets Record.doubt_until_ms.
func (m *Machine) doubtUntil(record string, ms int64) {
	if r := m.s.Records[record]; r != nil {
		r.DoubtUntilMs = ms
	}
}
