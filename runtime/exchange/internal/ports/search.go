package ports

import "time"

// searchNoteAfter keeps the quick probes after an ordinary failover out of the status.
const searchNoteAfter = 2 * time.Second

// search tracks a port's probes in progress.
type search struct {
	probes int
	since  time.Time
}

func (s *search) count(op Op, by int) {
	if op != OpProbe {
		return
	}
	if s.probes == 0 {
		s.since = time.Now()
	}
	s.probes += by
}

func (s *search) note() string {
	if s.probes == 0 || time.Since(s.since) < searchNoteAfter {
		return ""
	}
	return "searching the destination for messages that may have arrived; they wait for the result"
}
