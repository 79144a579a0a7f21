package intake

import (
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// overtaken marks the suspended versions that a newer one has passed. Such a version never resumes
// automatically, and an operator who resumes it gets a warning.
type overtaken struct {
	cfg     *Config
	emit    func(Effect)
	fates   *fateTable
	flights *flights
	// isWithdrawing reports whether a withdrawal may be committing changes to an item's fate.
	isWithdrawing func(key string) bool

	// watched and recordOf index the undelivered versions that hold back no newer one.
	watched  map[items.RecordID][]string
	recordOf map[string]items.RecordID
	// due has the overtaken versions whose fates may lack the mark, and marking those with a commit in flight.
	due, marking map[string]bool
}

// watch notes that newer versions may pass an item, if it is undelivered.
func (o *overtaken) watch(key string, record items.RecordID) {
	switch {
	case record == 0, o.recordOf[key] != 0, !isUndelivered(o.fates.Of(key)):
	case o.fates.byKey[key].overtaken: // resuming it has removed the mark
		o.due[key] = true
	default:
		o.watched[record] = append(o.watched[record], key)
		o.recordOf[key] = record
	}
}

// forget reverses watch.
func (o *overtaken) forget(key string) {
	delete(o.due, key)
	record, ok := o.recordOf[key]
	if !ok {
		return
	}
	delete(o.recordOf, key)
	o.watched[record] = slices.DeleteFunc(o.watched[record], func(other string) bool { return other == key })
	if len(o.watched[record]) == 0 {
		delete(o.watched, record)
	}
}

// passedBy marks the earlier versions of an item whose delivery starts.
func (o *overtaken) passedBy(job items.Job) {
	onlySaves := job.BeforeTurn && len(job.FreePorts) == 0
	if onlySaves || !job.Action.Sends() {
		return
	}
	for _, key := range slices.Clone(o.watched[job.Record]) {
		k := o.fates.byKey[key]
		if items.IsCopy(job.Key(), job.Fate) && !items.IsCopy(key, k.fate) {
			continue
		}
		earlier := job.Action != items.DeliverRest || k.fate.GetMessageId() < job.Fate.GetMessageId()
		sending := k.fate.GetState() == pb.Fate_INTENDED && o.flights.has(key)
		if !earlier || sending {
			continue
		}
		o.forget(key)
		k.overtaken = true
		o.due[key] = true
		o.mark(key)
	}
}

// markDue retries the marks that could not be committed yet.
func (o *overtaken) markDue() {
	for key := range o.due {
		o.mark(key)
	}
}

// mark commits the mark of a suspended version. It also suspends a version that only another node has, or
// that node would deliver it when it returns.
func (o *overtaken) mark(key string) {
	k := o.fates.byKey[key]
	f := k.fate
	stranded := o.isStranded(key) || o.mayBeStranded(key)
	switch {
	case items.IsOvertaken(f):
		delete(o.due, key)
		return
	case o.marking[key], o.flights.has(key), o.isWithdrawing(key):
		return
	case f.GetState() != pb.Fate_SUSPENDED && !stranded:
		return
	case o.cfg.isWithdrawable(f) && !k.withdrawing && o.cfg.Store.Unavailable() == "":
		return // it may have arrived, so its ports are asked once before the next tick
	}
	replica := o.cfg.Replica(key)
	if replica.GetState() != f.GetState() && replica.GetSuspensions() >= f.GetSuspensions() {
		return // an operator has just decided
	}
	context := map[string]string{itemcontext.Overtaken: "true"}
	maps.Copy(context, f.GetContext())
	suspend := o.fates.resuspension(f, items.OvertakenReason(f))
	suspend.Context = context
	suspend.Outstanding = f.IsOutstanding()
	o.marking[key] = true
	o.emit(MarkOvertaken{&pb.FateChange{Location: o.cfg.Record, Key: key, Change: &pb.FateChange_Suspend{Suspend: suspend}}})
}

// isStranded reports whether only another node has a version's content.
func (o *overtaken) isStranded(key string) bool {
	k := o.fates.byKey[key]
	return k.fate.GetKeptOn() != "" && !k.listed && !o.cfg.Store.Has(key)
}

// mayBeStranded reports whether a former owner may have stored a missing version, and crashed before it
// recorded that. The next listing would suspend the version, but that node could return first.
func (o *overtaken) mayBeStranded(key string) bool {
	k := o.fates.byKey[key]
	missing := k.absent > 0 && !o.cfg.Store.Has(key) && !o.cfg.isShared()
	// These usually end without a suspension: they are withdrawn, or the newer version continues them.
	replaceable := items.IsEarly(k.fate) || o.cfg.isWithdrawable(k.fate) || k.fate.GetParts().IsSplit()
	return missing && !replaceable
}

// Marked ends a MarkOvertaken, whether or not it has succeeded.
func (m *Machine) Marked(key string) { delete(m.overtaken.marking, key) }
