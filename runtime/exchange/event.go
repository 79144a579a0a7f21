package exchange

import "time"

// Event is an entry in a message's history.
type Event struct {
	At                           time.Time
	Message, Location, Key, Name string
	// Kind is received, taken-again, routed (once for each port), asked (whether the port has
	// it), sent, failed, suspended, resumed or settled; or one of possible-duplicate,
	// delivery-inferred and file-replaced, which locations without history have, too.
	Kind    string
	Port    string
	Attempt int
	Size    int64
	// Text is an error, or the reason for a suspension or a backup port.
	Text string
	// Context is set for received only, and must not be changed.
	Context map[string]string
}

// hasHistory reports whether the message's events are wanted.
func (s *subject) hasHistory() bool {
	return s.r.e.cfg.Tell != nil && s.id != "" && !s.r.loc.Quiet
}

// addEvent adds an event to the message's history.
func (s *subject) addEvent(h Event) {
	if s.hasHistory() {
		s.r.e.cfg.Tell(s.event(h))
	}
}

// event completes an event with the time and the item.
func (s *subject) event(h Event) Event {
	h.At, h.Message, h.Location, h.Key, h.Name = time.Now(), s.id, s.r.loc.Name, s.item.GetKey(), s.name()
	return h
}

func (s *subject) tellRouted(ports []string) {
	for _, port := range ports {
		s.addEvent(Event{Kind: "routed", Port: port})
	}
}
