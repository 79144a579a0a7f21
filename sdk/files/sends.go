package files

import (
	"errors"
	"sync"

	"github.com/fairlead-io/fairlead/sdk"
)

// sendsMax bounds the memory of sends. What is forgotten is merely not known.
const sendsMax = 10_000

// sends remembers, for messages whose last send failed in this process, whether they can have
// arrived. A probe can then answer after failures that have left no trace at the server.
type sends struct {
	mu sync.Mutex
	// known are the messages that were begun and are not known to have arrived, by ID.
	known map[string]sending
}

type sending struct {
	// open: some attempt may have made it arrive.
	open bool
	// underWay: the last attempt has not returned.
	underWay bool
	// begun is how many attempts there were.
	begun int
}

// begin notes an attempt, which end ends.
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

// end notes how the attempt ended: the message has arrived or is staged, or it may have arrived (open),
// or this attempt had no effect, which does not change what an earlier one may have done.
func (s *sends) end(m *sdk.Message, arrived, open bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if arrived {
		delete(s.known, m.ID)
		return
	}
	was, ok := s.known[m.ID]
	// Forgotten meanwhile: then earlier attempts are not known either.
	s.known[m.ID] = sending{open: was.open || open || !ok, begun: was.begun}
}

// forget drops what is known of a message that may have been staged by another process.
func (s *sends) forget(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.known, id)
}

// isFirst reports whether the attempt that is under way is the first by this process.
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

// doubtful is an error after which a message may have arrived. No other error of a send leaves that
// open.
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
