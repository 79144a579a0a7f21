package intake

import (
	"errors"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// ErrBusy is returned by BeginSuspend for an item that is in flight or reserved.
var ErrBusy = errors.New("the location is busy with the message; try again")

// reservations keeps deliveries away from the items that operators are inspecting or suspending.
type reservations struct {
	cfg     *Config
	source  *sourceState
	fates   *fateTable
	holds   *holds
	flights *flights

	byKey      map[string]bool
	inspecting string // the key of the item that is being inspected
}

// BeginInspect reserves an item for reading until EndReservation, and returns its fate. No delivery
// starts meanwhile, because the source's replies could be confused.
func (r *reservations) BeginInspect(key string) (*pb.Fate, error) {
	switch {
	case !r.holds.isRunning():
		return nil, errors.New("the location has no running handler")
	case r.source.pushed:
		return nil, errors.New("its source delivers each message only once")
	case r.fates.Of(key) == nil || r.flights.has(key):
		return nil, errors.New("the message is in flight")
	case r.inspecting != "" || r.byKey[key]:
		return nil, errors.New("another message at this location is being inspected; try again")
	}
	r.byKey[key] = true
	r.inspecting = key
	return r.fates.Of(key), nil
}

// BeginSuspend reserves an idle item until EndReservation, and returns its fate. If that is nil, nothing
// is reserved, and no error means that the item is already suspended.
func (r *reservations) BeginSuspend(key string) (*pb.Fate, error) {
	fate := r.fates.Of(key)
	switch {
	case fate.GetState() == pb.Fate_SUSPENDED, fate.GetRecall() && fate.GetState() == pb.Fate_DISCARDED:
		return nil, nil
	case fate.GetState() != pb.Fate_INTENDED:
		return nil, errors.New("the message is no longer in flight; it may have been delivered")
	case r.byKey[key] || r.flights.has(key):
		return nil, ErrBusy
	}
	r.byKey[key] = true
	return fate, nil
}

// EndReservation lets a reserved item be delivered again.
func (r *reservations) EndReservation(key string) {
	delete(r.byKey, key)
	if r.inspecting == key {
		r.inspecting = ""
	}
}

// Item returns an item that is in flight or parked, or nil.
func (m *Machine) Item(key string) *adapterpb.Item {
	if f := m.flights.byKey[key]; f != nil {
		return f.Item
	}
	if p := m.Parking.parked[key]; p != nil {
		return p.Item
	}
	return nil
}

// Describe returns what is known about an item that is in flight or waiting at its source.
func (m *Machine) Describe(key string) (apitypes.Message, bool) {
	if item := m.Item(key); item != nil {
		return apitypes.Message{Name: items.Name(item), Size: max(item.GetSize(), 0), Context: items.Properties(m.cfg.Name, item), Waits: m.Parking.waitsOf(key)}, true
	}
	if i := m.Backlog.items[key]; i != nil {
		return apitypes.Message{Name: i.name}, true
	}
	return apitypes.Message{}, false
}
