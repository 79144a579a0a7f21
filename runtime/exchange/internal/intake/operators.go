package intake

import (
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// ErrBusy is returned by BeginSuspend for an item that is in flight or reserved.
var ErrBusy = errors.New("the location is busy with the message; try again")

// BeginInspect reserves an item for reading until EndReservation, and returns its fate. No delivery
// starts meanwhile, because the source's replies could be confused.
func (m *Machine) BeginInspect(key string) (*pb.Fate, error) {
	switch {
	case !m.isRunning():
		return nil, errors.New("the location has no running handler")
	case m.source.pushed:
		return nil, errors.New("its source delivers each message only once")
	case m.fates.of(key) == nil || m.flights.has(key):
		return nil, errors.New("the message is in flight")
	case m.flights.inspecting != "" || m.flights.reserved[key]:
		return nil, errors.New("another message at this location is being inspected; try again")
	}
	m.flights.reserved[key] = true
	m.flights.inspecting = key
	return m.fates.of(key), nil
}

// BeginSuspend reserves an idle item until EndReservation, and returns its fate. If that is nil, nothing
// is reserved, and no error means that the item is already suspended.
func (m *Machine) BeginSuspend(key string) (*pb.Fate, error) {
	fate := m.fates.of(key)
	switch {
	case fate.GetState() == pb.Fate_SUSPENDED, fate.GetRecall() && fate.GetState() == pb.Fate_DISCARDED:
		return nil, nil
	case fate.GetState() != pb.Fate_INTENDED:
		return nil, errors.New("the message is no longer in flight; it may have been delivered")
	case m.flights.reserved[key] || m.flights.has(key):
		return nil, ErrBusy
	}
	m.flights.reserved[key] = true
	m.fates.byKey[key].sourceUnaware = m.cfg.Version() < ledger.VersionOfProgress
	return fate, nil
}

// EndReservation lets a reserved item be delivered again.
func (m *Machine) EndReservation(key string) {
	delete(m.flights.reserved, key)
	if m.flights.inspecting == key {
		m.flights.inspecting = ""
	}
}

// CheckResend returns an error if the location would not start a new item now.
func (m *Machine) CheckResend() error {
	switch held := m.heldFor(); {
	case m.cfg.Store.Contents == nil || m.cfg.HoldsClaims:
		return fmt.Errorf("location %s cannot store messages", m.cfg.Name)
	case m.holds.stopped:
		return fmt.Errorf("location %s is stopped; start it first", m.cfg.Name)
	case held != "":
		return fmt.Errorf("location %s is not picking up items: %s", m.cfg.Name, held)
	case !m.isRunning():
		return fmt.Errorf("location %s has no running handler; try again", m.cfg.Name)
	}
	return nil
}

// Item returns an item that is in flight or parked, or nil.
func (m *Machine) Item(key string) *adapterpb.Item {
	if f := m.flights.byKey[key]; f != nil {
		return f.Item
	}
	if p := m.parking.parked[key]; p != nil {
		return p.Item
	}
	return nil
}

// Describe returns what is known about an item that is in flight or waiting at its source.
func (m *Machine) Describe(key string) (apitypes.Message, bool) {
	if item := m.Item(key); item != nil {
		return apitypes.Message{Name: items.Name(item), Size: max(item.GetSize(), 0), Context: items.Properties(m.cfg.Name, item), Waits: m.waitsOf(key)}, true
	}
	if i := m.backlog.items[key]; i != nil {
		return apitypes.Message{Name: i.name}, true
	}
	return apitypes.Message{}, false
}
