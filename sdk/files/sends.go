package files

import (
	"errors"
	"sync"

	"github.com/fairlead-io/fairlead/sdk"
)

// sendHistoryMax limits the size of sendHistory. Eviction is safe: the outcome just becomes
// unknown.
const sendsMax = 10_000

// sendHistory records whether messages whose last send failed in this process may have arrived.
// It lets a probe answer after failures that left no trace on the server.
type sends struct {
	mu sync.Mutex
	// known holds, by ID, the messages that were attempted and are not known to have arrived.
	known map[string]sending
}

type sending struct {
	// open means that some attempt may have delivered the message.
	open bool
	// inFlight means that the last attempt has not returned.
	underWay bool
	// begun is the number of attempts.
	begun int
}

// begin records the start of an attempt. The caller must call end.
func (s *sends) begin(m *sdk.Message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	was, ok := s.known[m.ID]
	if !ok {
		was.open = m.Redelivered
		if s.known == nil {
			s.known = map[string]sending{}
		}
		for id := range s.known {
			if len(s.known) < sendsMax {
				break
			}
			delete(s.known, id)
		}
	}
	was.underWay, was.begun = true, was.begun+1
	s.known[m.ID] = was
}

// end records the outcome of an attempt. arrived means delivered or staged, and open means in
// doubt. If neither is set, the attempt had no effect, and any doubt from an earlier attempt
// remains.
func (s *sends) end(m *sdk.Message, arrived, open bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if arrived {
		delete(s.known, m.ID)
		return
	}
	was, ok := s.known[m.ID]
	// If the entry was evicted, the outcome of earlier attempts is unknown.
	s.known[m.ID] = sending{open: was.open || open || !ok, begun: was.begun}
}

// forget drops the history of a message that another process may have staged.
func (s *sends) forget(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.known, id)
}

// isFirst reports whether the current attempt is this process's first.
func (s *sends) isFirst(m *sdk.Message) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known[m.ID].begun <= 1
}

// knownAbsent reports whether every attempt at the message was made here and failed before it could
// arrive.
func (s *sends) knownAbsent(m *sdk.Message) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	was, ok := s.known[m.ID]
	return ok && !was.open && !was.underWay
}

// inDoubtError marks an error after which the message may have arrived. Any other send error
// means that it did not.
type doubtful struct{ err error }

func (d *doubtful) Error() string { return d.err.Error() }
func (d *doubtful) Unwrap() error { return d.err }

func inDoubt(err error) error {
	if err == nil {
		return nil
	}
	return &doubtful{err}
}

func isDoubtful(err error) bool {
	var d *doubtful
	return errors.As(err, &d)
}
