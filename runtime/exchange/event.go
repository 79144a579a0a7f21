package exchange

import (
	"fmt"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Event is an entry in a message's history.
type Event struct {
	At                           time.Time
	Message, Location, Key, Name string
	// Kind is one of received, taken-again, split, routed (once per port), asked (a probe), sent,
	// responded, discarded (a refused request), dropped, failed, suspended, resumed or settled. The kinds possible-duplicate, delivery-inferred and
	// file-replaced are recorded even for locations that keep no history.
	Kind    string
	Port    string
	Attempt int
	Size    int64
	// Text is an error, or the reason for a suspension or for using a backup port.
	Text string
	// Context is set only for received events and must not be modified.
	Context map[string]string
}

// hasHistory reports whether events are recorded for this message.
func (s *subject) hasHistory() bool {
	return s.r.e.cfg.Tell != nil && s.id != "" && !s.r.loc.Quiet
}

// addEvent adds an event to the message's history.
func (s *subject) addEvent(h Event) {
	if s.hasHistory() {
		s.r.e.cfg.Tell(s.event(h))
	}
}

// event fills in an event's time and item fields.
func (s *subject) event(h Event) Event {
	h.At, h.Message, h.Location, h.Key, h.Name = time.Now(), s.id, s.r.loc.Name, s.item.GetKey(), s.name()
	return h
}

func (s *subject) recordRouted(ports []string) {
	for _, port := range ports {
		s.addEvent(Event{Kind: "routed", Port: port})
	}
}

// maxDroppedEvents limits the events about dropped parts in one read or send.
const maxDroppedEvents = 20

// recordDropped records the parts and properties that an adapter did not forward. port is empty if
// the source dropped them.
func (s *subject) recordDropped(port string, all []*adapterpb.Dropped) {
	for _, d := range all[:min(len(all), maxDroppedEvents)] {
		s.addEvent(Event{Kind: "dropped", Port: port, Text: d.GetName() + ": " + d.GetReason()})
	}
	if more := len(all) - maxDroppedEvents; more > 0 {
		s.addEvent(Event{Kind: "dropped", Port: port, Text: fmt.Sprintf("%d more parts or properties", more)})
	}
}
