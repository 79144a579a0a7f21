package intake

import (
	"maps"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// RepeatWithin is how long an unfinished request with a key may wait for its sender to repeat it,
// before it is suspended. A later repeat resumes it.
const RepeatWithin = 5 * time.Minute

// requests admits, answers or refuses the requests that have no delivery yet.
type requests struct {
	cfg      *Config
	emit     func(Effect)
	source   *sourceState
	lanes    *lanes
	fates    *fateTable
	holds    *holds
	flights  *flights
	sharing  *sharing
	queues   *queues
	enqueuer *enqueuer

	storing map[string]bool // keys that are being written to the shared store
}

// requested queues a request, or answers it if it is a repeat or a conflict.
func (r *requests) requested(o *adapterpb.Offer) {
	c := items.Candidate{Item: o.GetItem(), Content: o.GetContent(), Kind: items.Awaited, Offered: r.cfg.Now()}
	c.Deadline = c.Offered.Add(time.Duration(o.GetTimeoutMs()) * time.Millisecond)
	// Other repeats get a delivery, which compares their content.
	doubtful := r.isAccepted(c.Key()) && items.LacksFingerprint(c.Item)
	r.admit(c, doubtful || c.Item.GetRequest().GetAmbiguous())
}

// Checked continues with a request after CheckRepeat.
func (r *requests) Checked(c items.Candidate) { r.admit(c, false) }

func (r *requests) admit(c items.Candidate, ambiguous bool) {
	key := c.Key()
	request := c.Item.GetRequest()
	id, fingerprint, known := r.earlierRequest(key)
	sameContent := fingerprint == request.GetFingerprint()
	repeated := id != "" && sameContent
	switch fate := r.fates.Of(key); {
	case r.holds.draining:
		r.refuse(c, items.ErrDraining.Error())
	case ambiguous && repeated && r.fates.isSafe(key):
		r.emit(CheckRepeat{items.Job{Candidate: c, Fate: fate}, id}) // before the answer, which lets the sender consume it
	case r.isPastReply(key) && sameContent:
		r.emit(RepeatRefusal{items.Job{Candidate: c, Fate: fate}})
	case r.cfg.isShared(): // the fate is known only once the key is locked
		r.enqueuer.Enqueue(c)
	case r.storing[key]: // the latest sender gets the answer once the request is stored
	case items.IsCorrectable(fate):
		r.enqueuer.Enqueue(c)
	case known && (!sameContent || r.isAccepted(key)):
		if !sameContent {
			r.emit(RecordConflict{key, id})
		}
		a := &adapterpb.Answer{MessageId: id, Fingerprint: fingerprint, Serial: request.GetSerial()}
		r.emit(Send{items.Verdict(r.cfg.Name, key, adapterpb.Verdict_VERDICT_DELIVERED, "", a)})
	case r.cfg.StoresFirst && !known:
		r.storing[key] = true
		r.emit(StoreRequest{c})
	case items.AwaitsContent(fate):
		r.emit(ResumeRepeated{items.Job{Candidate: c, Fate: fate}})
	default:
		r.enqueuer.Enqueue(c)
	}
}

// isAccepted reports whether a known request can be confirmed without waiting for its ports.
func (r *requests) isAccepted(key string) bool {
	return r.cfg.StoresFirst && r.fates.isSafe(key) && !items.HasNegativeReply(r.fates.Of(key))
}

// isPastReply reports whether a request has a negative reply, and its delivery only serves other ports.
// That delivery has its content, so it no longer needs its session with the handler.
func (r *requests) isPastReply(key string) bool {
	f := r.flights.byKey[key]
	hasContent := f != nil && (f.Kind == items.Accepted || r.queues.wasIdle(key))
	return hasContent && items.HasNegativeReply(r.fates.Of(key))
}

// senderLeft drops a request that is queued, and ends the waits of one in flight.
func (r *requests) senderLeft(left *adapterpb.SenderLeft) {
	matches := func(c items.Candidate) bool {
		return c.Key() == left.GetKey() && c.Item.GetRequest().GetSerial() == left.GetSerial()
	}
	f := r.flights.byKey[left.GetKey()]
	awaited := f != nil && f.Kind == items.Awaited
	if awaited && matches(f.Candidate) {
		r.emit(SenderLeft{f.Key()})
	} else {
		r.refuseQueued("the sender has disconnected", matches)
	}
}

// RequestStored ends a StoreRequest, whether or not it has succeeded.
func (r *requests) RequestStored(key string) { delete(r.storing, key) }

// earlierRequest returns the message ID and fingerprint of an earlier request with the key.
func (r *requests) earlierRequest(key string) (id string, fingerprint uint64, known bool) {
	if f := r.fates.Of(key); f != nil {
		return f.GetMessageId(), f.GetRequest().GetFingerprint(), true
	}
	if f := r.flights.byKey[key]; f != nil && f.Kind == items.Awaited {
		return "", f.Item.GetRequest().GetFingerprint(), true
	}
	if r.cfg.Store.Has(key) { // rarely without a fate, so a scan will do
		for _, stored := range r.cfg.Store.Items() {
			if stored.Item.GetKey() == key {
				return stored.Message, stored.Item.GetRequest().GetFingerprint(), true
			}
		}
	}
	return "", 0, false
}

// isSafe reports whether a known request no longer depends on its sender.
func (t *fateTable) isSafe(key string) bool {
	f := t.Of(key)
	finished := f != nil && !isUndelivered(f)
	return finished || t.cfg.Store.IsShared(key)
}

// refuse tells the sender of a request that has not been started to repeat it.
func (r *requests) refuse(c items.Candidate, reason string) {
	a := &adapterpb.Answer{Fingerprint: c.Item.GetRequest().GetFingerprint(), Serial: c.Item.GetRequest().GetSerial()}
	r.emit(Send{items.Verdict(r.cfg.Name, c.Key(), adapterpb.Verdict_VERDICT_RETRY, reason, a)})
}

// refuseQueued removes and refuses the waiting requests that match.
func (r *requests) refuseQueued(reason string, match func(items.Candidate) bool) {
	if !r.source.pushed {
		return
	}
	refuse := func(c items.Candidate) bool {
		matches := c.Kind == items.Awaited && match(c)
		if matches {
			r.refuse(c, reason)
		}
		return matches
	}
	r.lanes.remove(refuse)
	maps.DeleteFunc(r.flights.reoffered, func(_ string, c items.Candidate) bool { return refuse(c) })
	maps.DeleteFunc(r.sharing.blocked, func(_ string, c items.Candidate) bool { return refuse(c) })
}

// abandoned decides about a request that is neither in flight nor stored. An earlier owner or
// handler has left it.
func (m *Machine) abandoned(key string, k *knownItem, age time.Duration) absence {
	request := k.fate.GetRequest()
	neverSetAside := k.fate.GetKeptOn() == "" && k.fate.GetSuspensions() == 0
	switch state := k.fate.GetState(); {
	case m.cfg.Store.Has(key):
	case state != pb.Fate_INTENDED: // only the cleanup is missing
		item := &adapterpb.Item{Key: key, Request: &adapterpb.Request{Fingerprint: request.GetFingerprint(), RememberMs: request.GetRememberMs()}}
		if m.Source.attached && !m.Store.queued[key] {
			m.Store.queued[key] = true
			m.Enqueuer.Enqueue(items.Candidate{Item: item, Kind: items.Accepted})
		}
	case age < TickInterval:
	case !items.IsPartlySent(k.fate) && neverSetAside && !m.cfg.StoresFirst:
		m.Expiries.forgetting[key] = true
		return forgetFate
	case k.fate.GetGap() != pb.FateDetails_NONE: // the old cluster has probably answered its sender
		return suspendFate
	case age >= RepeatWithin || request.GetRememberMs() == 0:
		return suspendFate
	}
	return leaveFate
}
