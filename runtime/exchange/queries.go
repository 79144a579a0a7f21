package exchange

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
	"github.com/fairlead-io/fairlead/runtime/internal/stored"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Runs reports whether the location belongs to this exchange.
func (e *Exchange) Runs(location string) bool { return e.receivers.get(location) != nil }

// Receiving reports whether a location takes new items: it has a handler, and is neither stopped,
// draining nor outside its window. Unlike States, it does not count the location's items.
func (e *Exchange) Receiving(location string) bool {
	r := e.receivers.get(location)
	return r != nil && ask(r.intake, func(m *intake.Machine) bool { return m.Holds.IsReceiving() })
}

// Describe returns the name, size and properties of an item that is in flight or waiting at its
// source. For an item that is only listed, just the name is known. ok is false for other items.
func (e *Exchange) Describe(location, key string) (m apitypes.Message, ok bool) {
	e.update(location, func(in *intake.Machine) { m, ok = in.Describe(key) })
	return m, ok
}

// AtSource is an item that is not a message yet.
type AtSource struct{ Location, Name, Reason string }

// AtSource returns the items that a location skips or has yet to pick up, as far as its adapter names them.
func (e *Exchange) AtSource(location string) (all []AtSource) {
	e.update(location, func(m *intake.Machine) {
		for name, reason := range m.NotPickedUp() {
			all = append(all, AtSource{location, name, reason})
		}
	})
	return all
}

// Stored returns the messages in the store of each location. Those in flight or suspended may be among them.
func (e *Exchange) Stored() (all []stored.Location) {
	for name, r := range e.receivers.all() {
		l := stored.Location{Name: name, Loaded: r.kept.store.Unavailable() == ""}
		for _, s := range r.kept.store.Items() {
			isMessage := !items.IsReply(s.Item) && !responsekey.Is(s.Item.GetKey())
			hadFate := s.Known || items.IsCorrection(s.Item)
			if isMessage && !hadFate {
				l.Messages = append(l.Messages, apitypes.Message{
					ID: s.Message, Location: name, Key: s.Item.GetKey(), Name: items.Name(s.Item), Size: max(s.Item.GetSize(), 0),
					Since: s.At.UTC(), Context: WithoutMarkers(s.Item.GetContext()),
				})
			}
		}
		all = append(all, l)
	}
	return all
}

// Waiting returns the oldest entries that have waited at a location's source since before the given
// time.
func (e *Exchange) Waiting(location string, before time.Time) (all []Waiting) {
	e.update(location, func(m *intake.Machine) { all = m.Backlog.Oldest(before) })
	return all
}

// PlanRelease lists the items that releasing a held location would affect. stopped is when a restored
// cluster's predecessor stopped, or zero. It returns nil if the location is not running on this node.
func (e *Exchange) PlanRelease(ctx context.Context, location string, stopped time.Time) (*apitypes.ReleasePreview, error) {
	r := e.receivers.get(location)
	if r == nil {
		return nil, nil
	}
	return r.releaser.preview(ctx, location, stopped)
}

// Inspect rereads a suspended item from its source for an operator, without changing the item.
// It returns nil if the exchange has no such location. Only one item per location can be
// inspected at a time.
func (e *Exchange) Inspect(ctx context.Context, location, key string, part int) (*ContentView, error) {
	r := e.receivers.get(location)
	if r == nil {
		return nil, nil
	}
	fate, err := r.intake.lock().Reservations.BeginInspect(key)
	r.intake.unlock()
	if err != nil {
		return nil, err
	}
	type answer struct {
		found *ContentView
		err   error
	}
	answers := make(chan answer)
	// Finish the read even if ctx is done, so that the source's reply cannot reach another delivery.
	r.tasks.start(func(running context.Context) {
		session := r.handler.Open(key)
		job := items.Job{Candidate: items.Candidate{Item: &adapterpb.Item{Key: key, Size: -1}}, Fate: fate}
		found, err := delivery.Inspect(running, r.delivery, session, job, part)
		r.handler.Close(session)
		r.intake.do(func(m *intake.Machine) { m.Reservations.EndReservation(key) })
		select {
		case answers <- answer{found, err}:
		case <-ctx.Done():
			if found != nil {
				_ = found.Body.Close()
			}
		}
	})
	select {
	case a := <-answers:
		return a.found, a.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
