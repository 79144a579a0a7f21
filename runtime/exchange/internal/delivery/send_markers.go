package delivery

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Messages that are in flight together share one marker at each port. Three rules keep that as safe as
// a marker for each:
//
//  1. The intent records the marker before it exists, and a message leaves it before that record ends.
//     The last one to leave removes it. So the marker outlives every receipt that needs it, and a new
//     owner finds every marker in the ledger.
//  2. A marker is created once, before any of its messages is staged.
//  3. A staged message is aborted only after the ledger has stopped naming the marker with its receipt,
//     or the marker is gone. So a missing message beside its marker has been published.

// markerOpenFor is how long messages can join a marker. Cleanup jobs remove old temporary files.
const markerOpenFor = 10 * time.Second

// Markers tracks the messages that use each of a location's batch markers. A nil Markers shares and
// removes none. Safe for concurrent use.
type Markers struct {
	mu   sync.Mutex
	byID map[string]*marker
	open map[string]*marker // by port
}

type marker struct {
	id    string
	until time.Time // when it stops taking messages
	// members has the IDs of the messages that need it. Each signal fires when the intent's commit ends.
	members map[string]*signal
	// mayExist means that a port has been asked to create it, and exists that this owner saw it succeed.
	mayExist, exists bool
	created          chan struct{} // closed when this owner's request has ended; nil if there is none
	// receipt is the first one staged with it. It locates the marker after the port's directory has changed.
	receipt string
	// postponed means that Leftovers has its removal.
	postponed bool
}

// isInherited reports whether a previous owner may have created the marker.
func (m *marker) isInherited() bool { return m.mayExist && m.created == nil }

// NewMarkers returns the markers that the fates of a previous owner name.
func NewMarkers(fates map[string]*pb.Fate) *Markers {
	all := &Markers{byID: map[string]*marker{}, open: map[string]*marker{}}
	for _, f := range fates {
		for message := range f.Tree() {
			all.inherit(message)
		}
	}
	return all
}

func (all *Markers) inherit(f *pb.Fate) {
	for _, p := range f.GetProgress() {
		id := p.GetMarker()
		if id == "" {
			continue
		}
		if all.byID[id] == nil {
			all.byID[id] = &marker{id: id, members: map[string]*signal{}, mayExist: true}
		}
		all.locate(id, p.GetReceipt())
		if slices.Contains(f.GetPending(), p.GetPort()) { // a delivered item may never be listed again
			recorded := newSignal()
			recorded.fire()
			all.byID[id].members[f.GetMessageId()] = recorded
		}
	}
}

// locate returns the first receipt that it was given for a marker. receipt may be empty.
func (all *Markers) locate(id, receipt string) string {
	if all == nil || id == "" {
		return receipt
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	m := all.byID[id]
	if m == nil {
		return receipt
	}
	m.receipt = cmp.Or(m.receipt, receipt)
	return m.receipt
}

// join adds a message to the port's open marker. The caller must call recorded after the intent's commit.
func (all *Markers) join(port, message string, newID func() string) (id string, recorded func()) {
	all.mu.Lock()
	defer all.mu.Unlock()
	m := all.open[port]
	if m == nil || time.Now().After(m.until) {
		m = &marker{id: newID(), until: time.Now().Add(markerOpenFor), members: map[string]*signal{}}
		all.byID[m.id] = m
		all.open[port] = m
	}
	m.members[message] = newSignal()
	return m.id, m.members[message].fire
}

// ensure reports whether a member can be staged with the marker. The first one creates it.
func (all *Markers) ensure(id, message string, create func() error) bool {
	if all == nil {
		return false
	}
	all.mu.Lock()
	m := all.byID[id]
	isMember := m != nil && m.members[message] != nil
	if !isMember || m.isInherited() {
		all.mu.Unlock()
		return false
	}
	if m.mayExist {
		all.mu.Unlock()
		<-m.created // the request has a timeout, and ends with the location
		return m.exists
	}
	m.mayExist = true
	m.created = make(chan struct{})
	all.mu.Unlock()
	defer close(m.created)
	m.exists = create() == nil
	if !m.exists {
		all.mu.Lock()
		defer all.mu.Unlock()
		m.until = time.Time{}
	}
	return m.exists
}

// leave ends a membership, and calls remove if no member is left. If that fails, it can be repeated.
func (all *Markers) leave(id, message string, remove func() error) error {
	if all == nil || id == "" {
		return nil
	}
	successor, last, mayExist := all.depart(id, message)
	if successor != nil {
		<-successor.done // until then, this message's fate may be the only one that names the marker
	}
	if !last {
		return nil
	}
	if mayExist {
		if err := remove(); err != nil {
			return err
		}
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	delete(all.byID, id)
	return nil
}

// postpone reports whether the caller must hand a marker's removal to Leftovers.
func (all *Markers) postpone(id string) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	m := all.byID[id]
	if m == nil || m.postponed {
		return false
	}
	m.postponed = true
	return true
}

// depart removes a member. It returns one of the others, preferably with a committed intent.
func (all *Markers) depart(id, message string) (successor *signal, last, mayExist bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	m := all.byID[id]
	if m == nil {
		return nil, false, false
	}
	own := m.members[message]
	delete(m.members, message)
	if len(m.members) == 0 {
		m.until = time.Time{}
		return nil, true, m.mayExist
	}
	if own == nil || !isClosed(own.done) { // it has left before, or its intent has failed
		return nil, false, false
	}
	for _, successor = range m.members {
		if isClosed(successor.done) {
			break
		}
	}
	return successor, false, false
}

// joinMarker adds a new message to a batch at a port, if it can; see Markers.join.
func (f *fanOut) joinMarker(ctx context.Context, name string) (id string, recorded func()) {
	isNew := f.fate.current() == nil && f.fate.gap() == pb.FateDetails_NONE
	if !isNew || !f.sharesMarkers(ctx, name) {
		return "", func() {}
	}
	return f.ports.Markers.join(name, f.recorder.id, f.recorder.to.NewID)
}

// sharesMarkers reports whether messages can join a batch at a port now.
func (f *fanOut) sharesMarkers(ctx context.Context, name string) bool {
	if f.ports.Markers == nil || f.ports.ifOpen(name) == nil {
		return false
	}
	if !f.ports.Caller.Capabilities(ctx, name).SharesMarkers {
		return false
	}
	// Any member may take over. Adapters have read shared markers since the release that added delivery IDs.
	return f.ports.IgnoresDeliveryID == nil || !f.ports.IgnoresDeliveryID(name)
}

func markerRequest(op ports.Op, port, marker, receipt string) ports.Request {
	return ports.Request{Op: op, Port: port, Message: &Message{Id: marker, Staging: &adapterpb.Staging{Marker: marker}}, Receipt: receipt}
}

// leaveMarker is for a message that no longer needs the marker as evidence.
func (c *portCaller) leaveMarker(ctx context.Context, port, marker, receipt string) {
	unmark := markerRequest(ports.OpUnmark, port, marker, c.ports.Markers.locate(marker, receipt))
	// After a failure, the next message to leave tries again, because a crash would lose a postponed removal.
	err := c.ports.Markers.leave(marker, c.recorder.id, func() error {
		limited, cancel := context.WithTimeout(ctx, cleanUpTimeout)
		defer cancel()
		_, err := c.call(limited, unmark)
		return err
	})
	if err != nil && c.ports.Markers.postpone(marker) {
		c.removeLater(ctx, unmark)
	}
}

// leaveUnusedMarker is called when a send has ended. A message that is still staged keeps its marker.
func (f *fanOut) leaveUnusedMarker(ctx context.Context, joined *pb.Progress) {
	if joined.GetMarker() == "" {
		return
	}
	if ctx.Err() != nil { // a receipt may have been committed without a reply
		return
	}
	for _, p := range f.fate.current().GetProgress() { // the port may have been renamed
		if p.GetMarker() == joined.GetMarker() && p.GetReceipt() != "" {
			return
		}
	}
	f.caller.leaveMarker(ctx, joined.GetPort(), joined.GetMarker(), joined.GetReceipt())
}

// releaseMarker leaves the marker of a port that is no longer pending. If the port's receipt is about
// to be aborted, rule 3 requires removing the marker: the ledger cannot amend such a port's progress.
func (f *fanOut) releaseMarker(ctx context.Context, p *pb.Progress, aborts bool) (safe bool, err error) {
	if p.GetMarker() == "" {
		return true, nil
	}
	removed := false
	receipt := p.GetReceipt()
	if !aborts { // an abort must remove the marker beside its own file
		receipt = f.ports.Markers.locate(p.GetMarker(), receipt)
	}
	unmark := markerRequest(ports.OpUnmark, p.GetPort(), p.GetMarker(), receipt)
	remove := sync.OnceValue(func() (err error) {
		removed, err = f.tryCleanUp(ctx, unmark)
		return err
	})
	// Only the last member may postpone the removal. After an outage, the others need the marker as evidence.
	err = f.ports.Markers.leave(p.GetMarker(), f.recorder.id, func() error {
		if err := remove(); removed || err != nil {
			return err
		}
		f.caller.removeLater(ctx, unmark)
		return nil
	})
	if aborts {
		err = remove()
	}
	return removed || !aborts, err
}

// markerUse is how far a send has come with its batch's marker.
type markerUse uint8

const (
	markerUnused markerUse = iota
	stagedWithMarker
	markerLeft // the message will never be staged with it
)

// useMarker decides whether the message is staged with its batch's marker. A retry is not, because
// it removes what earlier attempts have staged.
func (s *portSend) useMarker(ctx context.Context) {
	if s.marker == "" || s.markerUse == markerLeft {
		return
	}
	create := func() error {
		r := markerRequest(ports.OpMark, s.port, s.marker, "")
		r.Withdraw = s.halt.closed
		_, err := s.caller.call(ctx, r)
		return err
	}
	s.markerUse = markerUnused
	if !s.tried && s.ports.Markers.ensure(s.marker, s.recorder.id, create) {
		s.markerUse = stagedWithMarker
	}
}

// leaveEarly is for a message that has failed or must wait before it is staged. A port that is being
// replaced can then still remove the marker.
func (s *portSend) leaveEarly(ctx context.Context) {
	if s.marker == "" || s.markerUse == markerLeft {
		return
	}
	if s.receipt == "" && ctx.Err() == nil {
		s.markerUse = markerLeft
		s.caller.leaveMarker(ctx, s.port, s.marker, "")
	}
}

// evidence returns the marker that counts for the staged message, or "". A restored ledger may have
// missed an abort.
func (s *portSend) evidence() string {
	if s.markerUse != stagedWithMarker || s.fate.gap() != pb.FateDetails_NONE {
		return ""
	}
	return s.marker
}

// leaveBatch applies rule 3 before an abort, unless the marker shows that the message was published.
func (s *portSend) leaveBatch(ctx context.Context) (arrived bool, err error) {
	if s.doubt.open && s.evidence() != "" {
		limited, cancel := context.WithTimeout(ctx, cleanUpTimeout)
		defer cancel()
		r := markerRequest(ports.OpCheck, s.port, s.marker, s.receipt)
		r.Message.Id = s.recorder.id // so that it waits for a Publish in flight
		reply, err := s.caller.call(limited, r)
		if err != nil {
			return false, err
		}
		if reply.Arrival == adapterpb.Arrival_ARRIVAL_ARRIVED {
			s.last = reply
			return true, nil
		}
	}
	s.markerUse = markerUnused
	return false, s.record(ctx, pb.Progress_STAGED, s.receipt)
}
