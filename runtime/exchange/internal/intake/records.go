package intake

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// The unfinished versions of a record form a line, and only the first may start. The others leave the
// lanes, and return to them when their turn comes. An item that is alone in its record never waits.
// records_ports.go lets a waiting version go to some of its ports.
//
// A version keeps its place until it is delivered, suspended or gone, even while it is parked or back at
// its source. With Config.Hold, a suspended version keeps it too. Its fate names its record, so the next
// owner builds the same line.
//
// An ordered location's lanes already keep this order, unless order_by puts two versions in different
// lanes. There, only new items wait, and only for versions that occupy a lane, so no two lanes can
// wait for each other.

var reasonEarlierVersion = reasons.Reason{Code: reasons.EarlierVersion, Text: "waiting for an earlier version of the same record"}

// records keeps the versions of each record in order.
type records struct {
	cfg       *Config
	emit      func(Effect)
	lanes     *lanes
	fates     *fateTable
	flights   *flights
	overtaken *overtaken

	lines  map[items.RecordID][]*version // oldest first
	byKey  map[string]*version
	serial uint64 // of the latest version
	// offers counts the brokers' messages that wait for their turn, and offerBytes is their size.
	offers     int
	offerBytes int64
	toReview   map[string]bool // see restartFreed
}

// version is an item's place in the line of its record.
type version struct {
	key     string
	record  items.RecordID
	id      string // the message ID, if it has one
	replays string // see items.Candidate
	hadTurn bool
	serial  uint64
	// free has the ports that every earlier version has passed, and granted those with which it last started
	// before its turn. exhausted means that it has done what it can there.
	free, granted []string
	exhausted     bool
	// waiting is the candidate to queue at the version's turn. If it is nil, the source has to provide one.
	waiting *items.Candidate
	// awaySince is since when a broker has been expected to offer the item again.
	awaySince time.Time
}

// recordOf returns the record whose order a candidate keeps.
func (r *records) recordOf(c items.Candidate) items.RecordID {
	if r.cfg.IgnoresRecords {
		return 0
	}
	if v := r.byKey[c.Key()]; v != nil { // a correction has only its fate's record
		return v.record
	}
	if c.Kind == items.Accepted && !r.cfg.StoresFirst { // its sender was not told of success
		return 0
	}
	return items.RecordOf(c)
}

// join returns an item's place. A new message goes last. One with an ID goes before the newer versions
// that have not had their turn.
func (r *records) join(key string, record items.RecordID, id string) *version {
	if v := r.byKey[key]; v != nil {
		return v
	}
	line := r.lines[record]
	at := len(line)
	for id != "" && at > 0 && line[at-1].yieldsTo(id) {
		at--
	}
	r.serial++
	v := &version{key: key, record: record, id: id, serial: r.serial}
	r.lines[record] = slices.Insert(line, at, v)
	r.byKey[key] = v
	r.updateAround(v)
	return v
}

func (v *version) yieldsTo(id string) bool { return !v.hadTurn && (v.id == "" || v.id > id) }

// rejoin gives its place to a message that was picked up earlier.
func (r *records) rejoin(key string, record items.RecordID, id string) {
	if record != 0 && !r.cfg.Ordered {
		r.join(key, record, id).id = id
	}
}

// isBehind reports whether an item has to wait for an earlier version.
func (r *records) isBehind(key string) bool {
	v := r.byKey[key]
	return v != nil && r.lines[v.record][0] != v
}

// holds reports whether a fate is that of a suspended version that newer ones must wait for.
func (r *records) holds(f *pb.Fate) bool {
	return r.cfg.Hold && !r.cfg.Ordered && f.GetState() == pb.Fate_SUSPENDED
}

// leave gives up an item's place, if it has one and does not hold it.
func (r *records) leave(key string) {
	v := r.byKey[key]
	if v == nil {
		return
	}
	r.requeue(v) // it may still have to be settled
	if r.holds(r.fates.Of(key)) {
		return
	}
	delete(r.byKey, key)
	r.overtaken.watch(key, v.record)
	line := r.lines[v.record]
	if len(line) == 1 {
		delete(r.lines, v.record)
		return
	}
	at := slices.Index(line, v)
	line = slices.Delete(line, at, at+1)
	r.lines[v.record] = line
	r.updateFree(line, at)
	if at > 0 {
		return
	}
	r.review(line[0].key)
	if next := line[0]; next.waiting != nil {
		r.requeue(next)
	} else if r.fates.Of(next.key).GetRecall() {
		r.emit(Recall{})
	}
}

// setWaiting replaces a version's waiting candidate, and returns the previous one. Either may be nil.
func (r *records) setWaiting(v *version, c *items.Candidate) *items.Candidate {
	was := v.waiting
	v.waiting = c
	r.countOffer(was, -1)
	r.countOffer(c, 1)
	return was
}

// requeue returns a waiting version to the lanes.
func (r *records) requeue(v *version) {
	if c := r.setWaiting(v, nil); c != nil {
		r.lanes.putBack(*c)
	}
}

// track follows a change of an item's fate.
func (r *records) track(key string, was, f *pb.Fate) {
	if v := r.byKey[key]; v != nil && f.GetState() == pb.Fate_INTENDED {
		r.updateAround(v)
	}
	unchanged := was.GetState() == f.GetState() && was.GetMessageId() == f.GetMessageId()
	if r.cfg.IgnoresRecords || unchanged || r.isBeingReplayed(key, was, f) {
		return
	}
	r.overtaken.forget(key)
	takenByOtherNode := f == nil && r.cfg.isShared()
	if f.GetState() != pb.Fate_INTENDED && !r.staysUntilSettled(key, f) && !takenByOtherNode {
		r.leave(key)
	}
	if !isUndelivered(f) || items.IsOrphan(key, f) {
		return
	}
	_, record := items.OrderOf(f)
	if f.GetState() == pb.Fate_INTENDED || r.holds(f) {
		r.rejoin(key, record, f.GetMessageId())
	}
	if r.byKey[key] == nil {
		r.overtaken.watch(key, record)
	}
}

// staysUntilSettled reports whether a version in flight keeps its place although no port needs it. A
// broker's message does not if its fate stops a redelivery, because an acknowledgment may wait for the
// messages of other records.
func (r *records) staysUntilSettled(key string, fate *pb.Fate) bool {
	f := r.flights.byKey[key]
	if f == nil {
		return false
	}
	return f.Kind != items.Pushed || fate == nil || oncekey.Is(key)
}

// maySave reports whether a new file should be stored while it waits, because its source may overwrite it.
// That gives it a fate, so the next owner must also know of the version before it.
func (r *records) maySave(c items.Candidate, v *version) bool {
	if r.cfg.Store.Contents == nil || r.cfg.Ordered || r.cfg.isShared() {
		return false
	}
	_, isFile := itemcontext.Find(c.Item.GetContext(), "path")
	if !isFile || c.Kind != items.Listed || c.Item.GetMutable() {
		return false
	}
	line := r.lines[v.record]
	previous := line[slices.Index(line, v)-1]
	return !r.isRecorded(v.key) && r.isRecorded(previous.key)
}

func (r *records) isRecorded(key string) bool { return r.fates.Of(key) != nil || r.cfg.Store.Has(key) }

// awaitsTurn takes over a candidate that must wait for an earlier version, and reports whether it did.
// It sets BeforeTurn instead if the item should be stored first.
func (m *Machine) awaitsTurn(c *items.Candidate) bool {
	r := m.records
	key := c.Key()
	oneAtATime := m.cfg.Ordered && (m.cfg.Lane == nil || c.Kind == items.Pushed)
	if c.Record == 0 || oneAtATime || m.isActive(key) {
		return false
	}
	fate := m.Fates.ofAnyNode(key)
	if !m.NextAction(*c, fate).Sends() {
		r.leave(key)
		return false
	}
	v := r.join(key, c.Record, "")
	v.awaySince = time.Time{}
	v.replays = c.Replays
	mayHoldLane := m.cfg.Ordered && fate != nil
	if mayHoldLane || !r.isBehind(key) {
		v.hadTurn = true
		v.granted = nil
		m.Backlog.clearReason(key, reasons.EarlierVersion)
		return false
	}
	if i := m.Backlog.items[key]; i != nil {
		m.Backlog.setReason(i, reasonEarlierVersion)
	}
	if r.maySendEarly(*c, v) && !m.Parking.isParked(key) {
		v.granted = v.free
		v.exhausted = false
		c.BeforeTurn = true
		c.FreePorts = v.free
		return false
	}
	if r.maySave(*c, v) {
		c.BeforeTurn = true
		return false
	}
	c.Serial = v.serial
	r.setWaiting(v, new(*c))
	return true
}

func (m *Machine) isActive(key string) bool { return m.flights.has(key) || m.Sharing.isLocking(key) }

// endTurn handles the end of a version's delivery. The version keeps its place if it will be sent again.
func (m *Machine) endTurn(f *flight, o items.Outcome) {
	key := f.Key()
	if m.overtaken.due[key] {
		m.overtaken.mark(key)
	}
	v := m.records.byKey[key]
	if v == nil {
		return
	}
	v.exhausted = o.Behind && !m.Parking.isParked(key)
	m.records.review(key)
	switch {
	case isDecided(m.Fates.byKey[key]), f.Reclaimed:
	case m.cfg.Ordered && !m.Parking.isParked(key):
	case !o.Delivered:
		return
	case f.Kind == items.Pushed && !o.Confirmed: // no fate stops its redelivery
		return
	default:
		delete(m.flights.reoffered, key) // the verdict has answered that offer
	}
	m.records.leave(key)
}

// dropWaiting drops the waiting candidates, which their source will provide again.
func (r *records) dropWaiting() {
	for _, v := range r.byKey {
		if c := r.setWaiting(v, nil); c != nil {
			r.lanes.done(c.Lane)
		}
	}
}

// trimLines keeps the places of the versions that were picked up and can still be read. The source puts
// the others in order again.
func (m *Machine) trimLines(atSource func(key string) bool) {
	r := m.records
	for key := range r.byKey {
		if m.isActive(key) || m.Parking.isParked(key) {
			continue
		}
		started := m.Fates.ofAnyNode(key).GetState() == pb.Fate_INTENDED
		continues := started && atSource(key) || m.cfg.Store.Has(key)
		if !continues || m.cfg.Ordered {
			r.leave(key)
		}
	}
}
