package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// selection collects the oldest or newest messages that match a filter, up to its limit. It
// holds at most twice that number.
type selection struct {
	matcher *api.MessageMatcher
	newest  bool
	found   []api.Message
	// coverage is set if the selection includes the history.
	coverage *apitypes.Coverage
	more     bool // true if more messages matched than the limit
	// warnings says if the search has stopped before it had enough matches.
	warnings []string
}

// outside reports whether a Unix time in milliseconds is outside the filter's time range.
func outside(f *api.MessageFilter, ms int64) bool {
	at := time.UnixMilli(ms)
	return !f.Since.IsZero() && at.Before(f.Since) || !f.Until.IsZero() && !at.Before(f.Until)
}

// add adds the message if it matches the filter, and reports whether it does.
func (s *selection) add(m api.Message) (bool, error) {
	ok, err := s.matcher.Matches(&m)
	if ok {
		s.keep(m)
	}
	return ok, err
}

// keep adds a message that is known to match.
func (s *selection) keep(m api.Message) {
	m.Matched = s.matcher.Matched(&m)
	summarize(&m)
	if s.found = append(s.found, m); len(s.found) > 2*s.matcher.Filter.Limit {
		s.cut()
	}
}

// cut sorts the collected messages and drops those beyond the limit.
func (s *selection) cut() {
	slices.SortStableFunc(s.found, func(a, b api.Message) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.ID, b.ID))
	})
	extra := len(s.found) - s.matcher.Filter.Limit
	if extra <= 0 {
		return
	}
	s.more = true
	if s.newest {
		s.found = slices.Delete(s.found, 0, extra)
	} else {
		s.found = s.found[:s.matcher.Filter.Limit]
	}
}
