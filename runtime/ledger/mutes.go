package ledger

import (
	"fmt"
	"slices"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// VersionOfMutes is the first version that stores mutes.
const VersionOfMutes = 7

// MaxMutes is the maximum number of mutes per application, so that one team cannot use up another's.
// The nodes count as one application.
const MaxMutes = 100

// MuteOfEvents is the kind of a mute that stores an acknowledgment. Its name is an alert's key, and it
// covers that alert's events up to its start. Nodes that do not know this kind store it, and ignore it.
const MuteOfEvents = "alert"

// setMute replaces or ends an object's mute, and drops the expired ones. It is idempotent, so it can
// be retried after an indeterminate result.
func (m *Machine) setMute(o *pb.Mute) error {
	if m.s.Version < VersionOfMutes {
		return fmt.Errorf("%w: mute at ledger version %d", ErrIllegal, m.s.Version)
	}
	var previous *pb.Mute
	var kept []*pb.Mute
	inApplication := 0
	for _, other := range MutesAt(m.s, time.UnixMilli(m.at)) {
		if other.Kind == o.GetKind() && other.Name == o.GetName() {
			previous = other
			continue
		}
		kept = append(kept, other)
		if other.Application == o.GetApplication() {
			inApplication++
		}
	}
	event := &pb.Event{Application: o.GetApplication(), GapMs: -1, Text: o.GetKind() + " " + o.GetName()}
	event.Subject = &pb.Subject{Kind: o.GetKind(), Name: o.GetName()}
	switch {
	case o.GetUntilMs() == previous.GetUntilMs() && o.GetReason() == previous.GetReason():
		return nil
	case o.GetUntilMs() == 0:
		event.Kind = "alerts-unmuted"
	case inApplication >= MaxMutes:
		return fmt.Errorf("%w: an application can have at most %d mutes", ErrIllegal, MaxMutes)
	default:
		kept = append(kept, o)
		event.Kind = "alerts-muted"
		event.Text += " until " + time.UnixMilli(o.UntilMs).UTC().Format(time.RFC3339) + ": " + o.Reason
	}
	m.s.Mutes = kept
	m.event(event)
	return nil
}

// MutesAt returns the mutes that are in force. A mute expires without a command, so it also ends
// on time in a cluster that cannot commit one.
func MutesAt(s *pb.State, now time.Time) []*pb.Mute {
	return slices.DeleteFunc(slices.Clone(s.GetMutes()), func(m *pb.Mute) bool { return m.UntilMs <= now.UnixMilli() })
}
