package intake

import (
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// sourceState is what the machine knows about its source.
type sourceState struct {
	attached bool // the location has had a handler
	// pushed means that the source offers its items instead of listing them.
	pushed bool
	// connected is when the handler last connected to the source, or zero while it is disconnected.
	connected time.Time
	// stalled is the last time at which a redelivery might not have reached a delivery.
	stalled time.Time
	// lookingSince is when the settings that select the items last changed.
	lookingSince time.Time
}

// isExpected reports whether to keep waiting for an item's redelivery. The wait is short, because
// the broker may have dropped the message, and a new one with its key would be mistaken for it.
func (s *sourceState) isExpected(k *knownItem, now time.Time) bool {
	age := now.Sub(k.since)
	return k.fate.IsOutstanding() && age < PushedGrace && min(age, now.Sub(s.stalled)) < SettledGrace
}

// mayRedeliver reports whether the broker may still redeliver a message that was settled
// at the given time. A broker that crashes loses its latest acknowledgments and redelivers those
// messages when it restarts.
func (s *sourceState) mayRedeliver(settled, now time.Time) bool {
	justReconnected := settled.Before(s.connected) && now.Sub(s.connected) < SettledGrace
	return s.pushed && (s.connected.IsZero() || justReconnected)
}

// olderThanSettings reports whether an item predates the location's current settings.
func (s *sourceState) olderThanSettings(f *pb.Fate) bool {
	return time.UnixMilli(f.GetIntendedAtMs()).Before(s.lookingSince)
}

// SetLookingSince records when the settings that select the location's items last changed.
func (s *sourceState) SetLookingSince(since time.Time) { s.lookingSince = since }
