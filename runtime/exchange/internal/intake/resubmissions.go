package intake

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A sender may publish an undelivered message again, which gives the copy the same key. That copy
// resumes a suspended message, and replaces a discarded one. Any other copy counts as a repeat, which
// its delivery reports.

// isResubmitted reports whether an offer is the sender's new copy of a message that was set aside.
// Fresh alone does not prove that, because an adapter repeats its offer until a verdict succeeds.
func isResubmitted(c items.Candidate, fate *pb.Fate) bool { return c.Fresh && items.IsSetAside(fate) }

// resumeResubmitted defers a job until its suspended message is resumed, and reports whether it did.
func (m *Machine) resumeResubmitted(job items.Job) bool {
	if job.Action != items.RefuseItem || job.ResumeTried {
		return false
	}
	needsOperator := items.IsInDoubt(job.Fate) || job.Fate.GetUnclear()
	resubmitted := job.Resubmitted && !needsOperator
	late := job.Fate.GetGap() != pb.FateDetails_NONE && items.AwaitsContent(job.Fate) // see gap.isGone
	if !resubmitted && !late {
		return false
	}
	job.ResumeTried = true
	m.effects.emit(ResumeRepeated{job})
	return true
}

// isDiscarded reports whether an operator has discarded an item. A settled fate does not record that, so
// another node can tell only if no port has the message.
func (t *fateTable) isDiscarded(key string) bool {
	k := t.byKey[key]
	if k == nil || k.fate.GetCorrection().GetReplacedBy() != "" { // a copy would duplicate the replacement
		return false
	}
	reachedNoPort := len(k.fate.GetDelivered()) == 0 && !k.fate.GetParts().IsSplit()
	settledUnsent := k.fate.GetState() == pb.Fate_SETTLED && reachedNoPort
	return k.discarded || settledUnsent
}

// noteState is called before an item's fate is replaced. It keeps what the ledger drops from a discarded one.
func (k *knownItem) noteState(next pb.Fate_State) {
	if next == k.fate.GetState() {
		return
	}
	k.repeatNoticed = false
	if next == pb.Fate_SETTLED {
		return
	}
	k.discarded = next == pb.Fate_DISCARDED
	k.beforeDiscard = nil
	if k.discarded {
		k.beforeDiscard = k.fate
	}
}

// reachedBy returns the ports that may have a discarded message. An empty name stands for unknown ports.
func (m *Machine) reachedBy(k *knownItem) []string {
	ports := slices.Clone(k.fate.GetDelivered())
	switch {
	case k.beforeDiscard != nil:
		for _, port := range k.beforeDiscard.GetPending() {
			if items.MayHaveReached(k.beforeDiscard, port) {
				ports = append(ports, port)
			}
		}
	case m.cfg.Routed:
		ports = append(ports, "")
	default:
		ports = append(ports, m.cfg.Ports...)
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}
