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

// requested queues a request, or answers it if it is a repeat or a conflict.
func (m *Machine) requested(o *adapterpb.Offer) {
	c := items.Candidate{Item: o.GetItem(), Content: o.GetContent(), Kind: items.Awaited, Offered: m.cfg.Now()}
	c.Deadline = c.Offered.Add(time.Duration(o.GetTimeoutMs()) * time.Millisecond)
	m.admitRequest(c, c.Item.GetRequest().GetAmbiguous())
}

// Reported continues with a request after ReportAmbiguous.
func (m *Machine) Reported(c items.Candidate) { m.admitRequest(c, false) }

func (m *Machine) admitRequest(c items.Candidate, ambiguous bool) {
	key := c.Key()
	request := c.Item.GetRequest()
	id, fingerprint, known := m.earlierRequest(key)
	sameContent := fingerprint == request.GetFingerprint()
	repeated := id != "" && sameContent
	switch fate := m.fates.of(key); {
	case m.holds.draining:
		m.refuse(c, items.ErrDraining.Error())
	case ambiguous && repeated && m.isSafe(key):
		m.emit(ReportAmbiguous{c, id}) // before the answer, which lets the sender consume it
	case m.isPastReply(key) && sameContent:
		m.emit(RepeatRefusal{items.Job{Candidate: c, Fate: fate}})
	case m.isShared(): // the fate is known only once the key is locked
		m.Enqueue(c)
	case m.flights.storing[key]: // the latest sender gets the answer once the request is stored
	case items.IsCorrectable(fate):
		m.Enqueue(c)
	case known && (!sameContent || m.isAccepted(key)):
		a := &adapterpb.Answer{MessageId: id, Fingerprint: fingerprint, Serial: request.GetSerial()}
		m.emit(Send{items.Verdict(m.cfg.Name, key, adapterpb.Verdict_VERDICT_DELIVERED, "", a)})
	case m.cfg.StoresFirst && !known:
		m.flights.storing[key] = true
		m.emit(StoreRequest{c})
	case items.AwaitsContent(fate):
		m.emit(ResumeRequest{items.Job{Candidate: c, Fate: fate}})
	default:
		m.Enqueue(c)
	}
}

// isAccepted reports whether a known request can be confirmed without waiting for its ports.
func (m *Machine) isAccepted(key string) bool {
	return m.cfg.StoresFirst && m.isSafe(key) && !items.HasNegativeReply(m.fates.of(key))
}

// isPastReply reports whether a request has a negative reply, and its delivery only serves other ports.
// That delivery has its content, so it no longer needs its session with the handler.
func (m *Machine) isPastReply(key string) bool {
	f := m.flights.byKey[key]
	hasContent := f != nil && (f.Kind == items.Accepted || m.queues.wasIdle(key))
	return hasContent && items.HasNegativeReply(m.fates.of(key))
}

// senderLeft drops a request that is queued, and ends the waits of one in flight.
func (m *Machine) senderLeft(left *adapterpb.SenderLeft) {
	matches := func(c items.Candidate) bool {
		return c.Key() == left.GetKey() && c.Item.GetRequest().GetSerial() == left.GetSerial()
	}
	f := m.flights.byKey[left.GetKey()]
	awaited := f != nil && f.Kind == items.Awaited
	if awaited && matches(f.Candidate) {
		m.emit(SenderLeft{f.Key()})
	} else {
		m.refuseWaiting("the sender has disconnected", matches)
	}
}

// RequestStored ends a StoreRequest, whether or not it has succeeded.
func (m *Machine) RequestStored(key string) { delete(m.flights.storing, key) }

// earlierRequest returns the message ID and fingerprint of an earlier request with the key.
func (m *Machine) earlierRequest(key string) (id string, fingerprint uint64, known bool) {
	if f := m.fates.of(key); f != nil {
		return f.GetMessageId(), f.GetRequest().GetFingerprint(), true
	}
	if f := m.flights.byKey[key]; f != nil && f.Kind == items.Awaited {
		return "", f.Item.GetRequest().GetFingerprint(), true
	}
	if m.cfg.Store.Has(key) { // rarely without a fate, so a scan will do
		for _, stored := range m.cfg.Store.Items() {
			if stored.Item.GetKey() == key {
				return stored.Message, stored.Item.GetRequest().GetFingerprint(), true
			}
		}
	}
	return "", 0, false
}

// isSafe reports whether a known request no longer depends on its sender.
func (m *Machine) isSafe(key string) bool {
	f := m.fates.of(key)
	finished := f != nil && !isUndelivered(f)
	return finished || m.cfg.Store.IsShared(key)
}

// refuse tells the sender of a request that has not been started to repeat it.
func (m *Machine) refuse(c items.Candidate, reason string) {
	a := &adapterpb.Answer{Fingerprint: c.Item.GetRequest().GetFingerprint(), Serial: c.Item.GetRequest().GetSerial()}
	m.emit(Send{items.Verdict(m.cfg.Name, c.Key(), adapterpb.Verdict_VERDICT_RETRY, reason, a)})
}

// refuseWaiting removes and refuses the waiting requests that match.
func (m *Machine) refuseWaiting(reason string, match func(items.Candidate) bool) {
	if !m.source.pushed {
		return
	}
	refuse := func(c items.Candidate) bool {
		matches := c.Kind == items.Awaited && match(c)
		if matches {
			m.refuse(c, reason)
		}
		return matches
	}
	m.waiting.remove(refuse)
	maps.DeleteFunc(m.flights.reoffered, func(_ string, c items.Candidate) bool { return refuse(c) })
	maps.DeleteFunc(m.sharing.blocked, func(_ string, c items.Candidate) bool { return refuse(c) })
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
		if m.source.attached && !m.stored.queued[key] {
			m.stored.queued[key] = true
			m.Enqueue(items.Candidate{Item: item, Kind: items.Accepted})
		}
	case age < TickInterval:
	case !items.IsPartlySent(k.fate) && neverSetAside && !m.cfg.StoresFirst:
		m.expiries.forgetting[key] = true
		return forgetFate
	case age >= RepeatWithin || request.GetRememberMs() == 0:
		return suspendFate
	}
	return leaveFate
}
