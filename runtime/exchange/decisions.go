package exchange

import (
	"fmt"
	"time"
)

// A message's history has the decisions that the exchange makes about the message by itself, with
// their reasons.

// waitedLong is the shortest wait at the source that the history mentions.
const waitedLong = time.Minute

// tellTakenAgain adds to the history why an item is taken up again.
func (d *delivery) tellTakenAgain() {
	fate := d.currentFate()
	if fate == nil || d.m != nil {
		return
	}
	why := "an earlier attempt had not ended"
	switch {
	case fate.GetRecall():
		why = "it was resumed"
	case fate.GetEpoch() != 0 && fate.GetEpoch() != d.r.e.cfg.Tenure.Epoch:
		why = fmt.Sprintf("an earlier owner had begun with it (epoch %d, now %d)", fate.GetEpoch(), d.r.e.cfg.Tenure.Epoch)
	}
	if d.fate.isInDoubt() && !fate.IsUnsent() {
		why += ", and may have sent it: each port is asked first"
	}
	d.addEvent(Event{Kind: "taken-again", Text: why})
}

// waited returns why an item has waited at its source, or "" if the wait was short.
func (s *subject) waited() string {
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	i := s.r.status.left.items[s.item.GetKey()]
	if i == nil || time.Since(i.since) < waitedLong {
		return ""
	}
	text := "at its source since " + i.since.UTC().Format(time.RFC3339)
	if i.why != "" {
		text += ": " + i.why
	}
	return text
}
