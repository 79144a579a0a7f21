package kafka

import (
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Activities that can stall. Fetches are tracked by partition number, which is -1 for the topic.
const (
	activityCommit  = -2
	activityLeaders = -3
)

// fetchErrorTTL is how long a fetch error counts without recurring. An empty fetch is invisible, so
// silence is the only sign that a quiet partition has recovered.
const fetchErrorTTL = 15 * time.Second

// stalls reports errors that the receiver keeps retrying. Temporary errors, which are routine during
// a rebalance or a leader election, are reported only after they have lasted for grace.
type stalls struct {
	report func(error) // may be nil
	grace  time.Duration

	mu     sync.Mutex
	active map[int32]*stall
	closed bool
}

type stall struct {
	first, last time.Time
	err         error // nil during the grace period
}

// note records the result of an activity.
func (s *stalls) note(activity int32, err error) { s.noteSince(activity, time.Now(), err) }

// noteSince is like note, for an activity that has already been retrying since start.
func (s *stalls) noteSince(activity int32, start time.Time, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	one := s.active[activity]
	switch {
	case s.closed || err == nil && one == nil:
		return
	case err == nil:
		delete(s.active, activity)
		s.reportLocked()
		return
	case one == nil:
		one = &stall{first: start}
		if s.active == nil {
			s.active = map[int32]*stall{}
		}
		s.active[activity] = one
	}
	one.last = time.Now()
	if one.last.Sub(one.first) >= s.grace || needsOperator(err) {
		one.err = withRemedy(err)
		s.reportLocked()
	}
}

func needsOperator(err error) bool {
	code, ok := errors.AsType[*kerr.Error](err)
	return ok && !code.Retriable && remedies[code] != ""
}

// expire forgets fetch errors that have not recurred.
func (s *stalls) expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := len(s.active)
	maps.DeleteFunc(s.active, func(activity int32, one *stall) bool {
		return activity > activityCommit && time.Since(one.last) > fetchErrorTTL
	})
	if len(s.active) < before {
		s.reportLocked()
	}
}

// close withdraws the report.
func (s *stalls) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	if len(s.active) > 0 {
		clear(s.active)
		s.reportLocked()
	}
}

func (s *stalls) reportLocked() {
	if s.report == nil {
		return
	}
	var err error
	for _, activity := range slices.Sorted(maps.Keys(s.active)) {
		if err = s.active[activity].err; err != nil {
			break
		}
	}
	s.report(err)
}
