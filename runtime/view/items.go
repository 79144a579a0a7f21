package view

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/propertyrole"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// items converts the ledger's items to messages for one request. There may be a million items,
// so they are not examined under the ledger's lock, and data that they share is read once.
type items struct {
	v          *View
	records    map[string]*recordFacts
	notices    map[string][]*pb.RecordedNotice // by message ID
	portNames  map[string]string               // the results of currentName
	reader     *journal.Reader                 // see journal
	deployment *config.Deployment              // may be nil
}

// recordFacts is the data that all items of a record share.
type recordFacts struct {
	location config.ReceiveLocation
	name     string // location name
	former   bool   // true if no deployed location reads the source
	source   string
	owner    string // owner of the location's group
	epoch    uint64
	shared   bool // every node runs the location
}

func (v *View) items() *items {
	x := &items{v: v, records: map[string]*recordFacts{}, notices: v.noticesByMessage(), portNames: map[string]string{}}
	v.cfg.Deployed.View(func(s *pb.State) { x.deployment = v.cfg.Deployed.Of(s) })
	return x
}

func (x *items) record(key string) *recordFacts {
	if r := x.records[key]; r != nil {
		return r
	}
	r := &recordFacts{}
	x.v.cfg.Deployed.View(func(s *pb.State) {
		r.name, r.former = ledger.LocationOf(s, key)
		r.source = s.GetRecords()[key].GetSource()
		if d := x.v.cfg.Deployed.Of(s); d != nil {
			r.location = d.ReceiveLocations[r.name]
			g := s.GetGroups()[d.LocationGroup(r.name)]
			r.owner, r.epoch, r.shared = g.GetOwner(), g.GetEpoch(), d.IsShared(r.name)
		}
	})
	x.records[key] = r
	return r
}

// all iterates over the items of every record, in no particular order.
func (x *items) all() iter.Seq[ledger.Item] {
	var records []string
	x.v.cfg.Ledger.View(func(s *pb.State) { records = slices.Sorted(maps.Keys(s.GetLocations())) })
	return func(yield func(ledger.Item) bool) {
		for _, record := range records {
			for key, f := range x.v.cfg.Ledger.Fates(record) {
				if !yield(ledger.ItemOf(record, key, f)) {
					return
				}
			}
		}
	}
}

// candidates returns the items that a filter could match. If inOrder is true, they are sorted
// newest first for a history query, and oldest first otherwise.
func (x *items) candidates(f *api.MessageFilter) (candidates iter.Seq[ledger.Item], inOrder bool) {
	switch {
	case f.Notice != "", f.SHA256 != "": // withHistory already found them all
		return func(func(ledger.Item) bool) {}, true
	case f.ID != "" || f.State == api.MessageDelivered:
		return x.all(), false
	case f.History:
		return x.v.cfg.Ledger.Undecided().NewestFirst(), true
	}
	return x.v.cfg.Ledger.Undecided().OldestFirst(), true
}

// skips reports whether a scan of the ledger can skip an item without building its message.
func (x *items) skips(f *api.MessageFilter, i ledger.Item) bool {
	if !x.listsState(f, i) {
		return true
	}
	otherID := !strings.HasPrefix(i.Fate.GetMessageId(), f.ID)
	otherLocation := f.Location != "" && f.Location != x.record(i.Record).name
	return otherID || otherLocation
}

// listsState reports whether a filter may list an item in its state. Finished items can stay in the
// ledger indefinitely, so they are listed only on request.
func (x *items) listsState(f *api.MessageFilter, i ledger.Item) bool {
	state := i.Fate.GetState()
	if f.State == api.MessageSuspended {
		return state == pb.Fate_SUSPENDED
	}
	switch state {
	case pb.Fate_DELIVERED:
		requested := f.State == api.MessageDelivered || f.ID != ""
		searchesAllStates := f.HasText() && f.State == ""
		return requested || searchesAllStates
	case pb.Fate_DISCARDED:
		requested := f.State == api.MessageDiscarded || f.ID != ""
		return requested || !x.record(i.Record).former
	default:
		return state != pb.Fate_SETTLED
	}
}

// find returns the ledger's items for the given history records, by message ID.
func (x *items) find(records []tracking.Record) map[string]ledger.Item {
	const atOnce = 1000 // records per acquisition of the ledger's lock
	found, keys := map[string]ledger.Item{}, map[string][]string{}
	x.v.cfg.Ledger.View(func(s *pb.State) {
		for key := range s.GetLocations() {
			name, _ := ledger.LocationOf(s, key)
			keys[name] = append(keys[name], key)
			for _, earlier := range s.GetRecords()[key].GetNames() {
				keys[earlier] = append(keys[earlier], key)
			}
		}
	})
	for some := range slices.Chunk(records, atOnce) {
		x.v.cfg.Ledger.View(func(s *pb.State) {
			for i := range some {
				for _, key := range keys[some[i].Location] {
					if f := s.GetLocations()[key].GetFates()[some[i].Key]; f != nil && f.GetMessageId() == some[i].Message {
						found[some[i].Message] = ledger.ItemOf(key, some[i].Key, f)
					}
				}
			}
		})
	}
	return found
}

// withID returns the item of a message. It uses the message's history, if any, to avoid a full
// scan.
func (x *items) withID(id string, history []tracking.Record) (i ledger.Item, ok bool) {
	if i, ok = x.find(history)[id]; ok {
		return i, true
	}
	for i := range x.all() {
		if i.Fate.GetMessageId() == id {
			return i, true
		}
	}
	return i, false
}

// message builds the API message for an item from its fate.
func (x *items) message(i ledger.Item) api.Message {
	f, r := i.Fate, x.record(i.Record)
	details := f.Details()
	m := api.Message{
		ID: f.GetMessageId(), Location: r.name, Record: i.Record, Key: i.Key, Name: cmp.Or(details.GetName(), i.Key), Node: r.owner,
		Pending: slices.Clip(f.GetPending()), Delivered: slices.Clip(f.GetDelivered()), Reason: f.GetReason(),
		Since: time.UnixMilli(i.SinceMs).UTC(), Context: x.v.hideCredentials(exchange.WithoutMarkers(details.GetContext())), Notices: x.noticesOf(f.GetMessageId()),
	}
	if m.Name == i.Key {
		m.Identify()
		m.Name = cmp.Or(m.Subject, m.Name)
	}
	m.Overtaken = details.GetContext()[itemcontext.Overtaken] != ""
	m.Size, _ = api.SizeIn(m.Context)
	switch f.GetState() {
	case pb.Fate_SUSPENDED:
		m.State = api.MessageSuspended
		m.Where = cmp.Or(
			x.v.cfg.SuspendedAt(r.location, i.Key),
			propertyrole.UndeclaredSuspendedAt(r.location.Endpoint, m.Context, i.Key),
		)
		why := f.Suspension()
		setReason(&m, why)
		m.Cause = causeOf(why, cmp.Or(r.location.NamePattern, r.name))
		if m.Gone {
			m.Where = whereGone
		}
		if why.Unlisted && !r.former {
			m.Reason += adviceGone
		}
	case pb.Fate_INTENDED: // in flight on this owner, or started by an earlier one
		m.State = api.MessageInDoubt
		startedByOwner := r.epoch == f.GetEpoch()
		needsCheck := f.HasUnconfirmedSend() || f.GetRecall()
		certain := startedByOwner || !needsCheck
		if r.owner != "" && certain {
			m.State = api.MessageInFlight
		}
	case pb.Fate_DELIVERED:
		m.State = api.MessageDelivered
	case pb.Fate_DISCARDED:
		m.State = api.MessageDiscarded
	default:
		m.State = api.MessageSettled
	}
	if r.shared {
		x.locateShared(&m, i)
	}
	undecided := f.GetState() == pb.Fate_SUSPENDED || f.GetState() == pb.Fate_INTENDED
	if undecided {
		addParts(&m, f)
	}
	if on := f.GetKeptOn(); on != "" && undecided {
		m.Gone = false
		m.Where = "in the data directory of " + on + "; this may be the only copy"
	}
	if r.former && undecided {
		m.Former, m.Node, m.Where = true, "", "at "+r.source+", which no deployed location reads: "+i.Key
		m.Reason = strings.TrimPrefix(m.Reason+"; its location is no longer deployed or reads another source: redeploy the location to continue, or discard the message", "; ")
	}
	for _, a := range details.GetAttempts() {
		m.Attempts = append(m.Attempts, api.Attempt{At: time.UnixMilli(a.GetAtMs()).UTC(), Port: a.GetPort(), Error: a.GetError()})
	}
	return m
}
