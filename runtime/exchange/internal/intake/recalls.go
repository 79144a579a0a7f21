package intake

import (
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// If a push source cannot recall a suspended item, it no longer has the item. The fix is to
// discard the message and submit the item again, usually under the same key. That submission
// must become a new message: mistaking it for the discarded one would acknowledge it without
// delivering it.

// recallRetryInterval is how long to wait for a source to offer a recalled item before asking
// again.
const recallRetryInterval = 30 * time.Second

// recallState is what this owner has learned from recalling an item.
type recallState uint8

const (
	recallUnanswered recallState = iota
	recallConfirmed              // the next offer is the recalled item
	recallEnding                 // the source does not have the item, and the resulting change is being committed
)

// isRecalled reports whether the source has announced that it will offer the item on request.
func (k *knownItem) isRecalled() bool {
	return k != nil && k.fate.GetRecall() && k.recall == recallConfirmed
}

// ApplyCommand compares a suspended item with its fate in the replica, and reports whether an operator
// has resumed or discarded it.
func (m *Machine) ApplyCommand(key string, replica *pb.Fate) bool {
	k := m.Fates.byKey[key]
	if m.overtaken.marking[key] || m.Expiries.forgetting[key] { // applying that commit would undo the command
		return false
	}
	if !m.Fates.isSuspended(key) || replica.GetMessageId() != k.fate.GetMessageId() {
		return false
	}
	switch n := replica.GetSuspensions(); {
	case replica.GetState() == pb.Fate_SUSPENDED && n != 0 && n == k.fate.GetSuspensions():
		k.fate = replica // share the replica's copy to save memory, since there may be many suspended items
		return false
	case !replica.GetRecall():
		return false
	case n != 0 && n < k.fate.GetSuspensions():
		return false // the replica has not seen the latest suspension, so the command was for an earlier one
	}
	m.SetFate(key, replica, replica.GetState() == pb.Fate_INTENDED)
	k.recalled = time.Time{}
	k.recall = recallUnanswered
	delete(m.reads, key)
	return true
}

// recalls asks the source for resumed and discarded items, and handles its replies.
type recalls struct {
	cfg     *Config
	emit    func(Effect)
	source  *sourceState
	status  *status
	fates   *fateTable
	flights *flights
	records *records
}

// DueRecalls returns the resumed and discarded items for which the source must be asked now.
func (r *recalls) DueRecalls() (keys []string) {
	now := r.cfg.Now()
	for key, k := range r.fates.byKey {
		switch f := k.fate; {
		case !f.GetRecall():
		case r.records.isBehind(key): // it could take the recall slot that an earlier version needs
		case f.GetRequest() != nil, items.IsResend(key, f.GetMessageId()) && r.cfg.Store.Has(key): // see StoreChecked
		case f.GetState() != pb.Fate_SUSPENDED && !r.flights.has(key) && now.Sub(k.recalled) >= recallRetryInterval:
			k.recalled = now
			keys = append(keys, key)
		}
	}
	return keys
}

// recalled handles the source's reply to a recall. If it has no error, the source will offer the item.
func (r *recalls) recalled(reply *adapterpb.Recalled) {
	key := reply.GetKey()
	failure := reply.GetError()
	k := r.fates.byKey[key]
	intended := r.fates.Of(key).GetState() == pb.Fate_INTENDED
	switch {
	case k == nil || !k.fate.GetRecall() || k.recall == recallEnding: // the answer to a repeated request
		return
	case failure == nil:
		k.recall = recallConfirmed
		r.flights.resumeOffer(key)
		return
	case r.flights.has(key):
		return
	case intended && (r.cfg.Store.Has(key) || r.cfg.Store.Unavailable() != ""):
		return // a stored copy needs no source; see StoreChecked
	case intended && r.source.isExpected(k, r.cfg.Now()):
		return // it may still be redelivered; DueRecalls asks again
	}
	r.status.lastError = fmt.Sprintf("cannot recall item %q from the source: %s", key, failure.GetText())
	r.cfg.Log.Warn("cannot recall item from the source", "item", key, "error", failure.GetText())
	switch kind := failure.GetKind(); {
	case kind != adapterpb.Error_GONE && kind != adapterpb.Error_PERMANENT: // DueRecalls asks again
	case !intended:
		r.endRecall(key, settleFate, reasons.Reason{})
	case items.IsResend(key, k.fate.GetMessageId()): // the source never had it
		r.endRecall(key, suspendFate, items.MissingReason(k.fate))
	case kind == adapterpb.Error_PERMANENT:
		r.endRecall(key, suspendFate, reasons.Reason{Code: reasons.Unreadable, Text: failure.GetText()})
	default:
		r.endRecall(key, suspendFate, reasons.Reason{Code: reasons.Gone, Text: reasons.GoneText})
	}
}

func (r *recalls) endRecall(key string, what absence, why reasons.Reason) {
	k := r.fates.byKey[key]
	changes := []*pb.FateChange{r.fates.absenceChange(key, what, why)}
	// Keep the fate if the discarded item can still reappear: it is listed, the source was never
	// told about the suspension, an earlier recall found it, or another node may have stored it.
	atSource := k.listed || k.recall == recallConfirmed
	mayReappear := atSource || k.fate.IsOutstanding() || items.IsResend(key, k.fate.GetMessageId())
	if k.fate.GetState() == pb.Fate_DISCARDED && !mayReappear {
		changes = append(changes, r.fates.absenceChange(key, forgetFate, reasons.Reason{}))
	}
	k.recall = recallEnding
	r.emit(EndRecall{key, changes})
}

// RecallEnded ends an EndRecall, whether or not it has succeeded.
func (r *recalls) RecallEnded(key string) {
	if k := r.fates.byKey[key]; k != nil {
		k.recall = recallUnanswered
	}
	r.flights.resumeOffer(key)
}

// deferOffer defers an offer, and asks the source, if it is not yet known whether the
// offer is a discarded item or a new submission. It reports whether it deferred the offer.
func (r *recalls) deferOffer(c items.Candidate) bool {
	key := c.Key()
	k := r.fates.byKey[key]
	if k == nil || c.Kind != items.Pushed {
		return false
	}
	unanswered := k.fate.GetState() == pb.Fate_DISCARDED && k.fate.GetRecall() && k.recall == recallUnanswered
	if !unanswered && k.recall != recallEnding {
		return false
	}
	r.flights.reoffered[key] = c
	if unanswered {
		k.recalled = time.Time{}
		r.emit(Recall{})
	}
	return true
}
