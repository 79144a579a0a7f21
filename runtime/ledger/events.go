package ledger

import (
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// maxEvents is the maximum length of each of the state's two event lists. Item events have
// their own list, so that they never evict the ownership history.
const maxEvents = 1000

// event adds an event for the current command. Events are part of the state, so every node shows
// the same events with the same indexes.
//
// Text that the state machine generates is stored too. Do not reword it: nodes of different
// versions apply the same log and should store the same bytes.
func (m *Machine) event(e *pb.Event) { m.addEvent(&m.s.Events, withSubject(e)) }

func (m *Machine) itemEvent(e *pb.Event) { m.addEvent(&m.s.ItemEvents, withSubject(e)) }

func (m *Machine) addEvent(list *[]*pb.Event, e *pb.Event) {
	e.Index = m.index
	e.AtMs = m.at
	e.By = m.by
	*list = appendBounded(*list, e, maxEvents)
	m.entry.Events = append(m.entry.Events, e)
}

// withSubject gives an event without an object an empty subject, so that no reader parses its text.
func withSubject(e *pb.Event) *pb.Event {
	if e.Subject == nil {
		e.Subject = &pb.Subject{}
	}
	return e
}

func aboutLocation(name string) *pb.Subject { return &pb.Subject{Kind: "location", Name: name} }

func aboutMessage(location, id string) *pb.Subject {
	return &pb.Subject{Kind: "location", Name: location, Message: id}
}

func aboutAlert(c *pb.Concern) *pb.Subject {
	return &pb.Subject{Kind: c.Kind, Name: c.Name, AlertKey: c.Key, AlertType: c.Type}
}

func appendBounded[T any](list []T, v T, limit int) []T {
	list = append(list, v)
	if extra := len(list) - limit; extra > 0 {
		list = slices.Delete(list, 0, extra)
	}
	return list
}

// LastEvent returns the index of the latest event about nodes, groups or deployments. As long as
// the index is unchanged, so are they, which lets readers skip commits that only changed fates.
func LastEvent(s *pb.State) uint64 {
	if es := s.GetEvents(); len(es) > 0 {
		return es[len(es)-1].GetIndex()
	}
	return 0
}
