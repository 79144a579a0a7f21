package erasure

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// maxPartialValues limits the examples of values that contain a search text.
const maxPartialValues = 3

// Selection collects what a search has found for an erasure. An erasure cannot be undone, so a search for
// customer-42 must not select customer-420.
type Selection struct {
	// Matches have the search text as whole values.
	Matches []api.Message

	// partial has a value of each message that has the search text only within longer values, by ID.
	partial  map[string]string
	matcher  *api.MessageMatcher
	offered  map[string]bool
	matched  map[string]bool
	doubtful []api.Message
}

// NewSelection returns an empty selection for a filter.
func NewSelection(f api.MessageFilter) (*Selection, error) {
	matcher, err := f.Matcher()
	return &Selection{matcher: matcher, partial: map[string]string{}, offered: map[string]bool{}, matched: map[string]bool{}}, err
}

// Offer takes a message that matches the filter as a list would. The message must have its properties.
func (s *Selection) Offer(m *api.Message) error {
	if m.ID == "" || s.offered[m.ID] {
		return nil
	}
	s.offered[m.ID] = true
	matched, ok := s.matcher.MatchedExactly(m)
	if !ok {
		for _, match := range s.matcher.Matched(m) {
			s.partial[m.ID] = match.Value
		}
		return nil
	}
	if len(s.Matches) == api.MaxMessages {
		return api.BadRequest("more than %d messages match; select a shorter period", api.MaxMessages)
	}
	s.matched[m.ID] = true
	s.Matches = append(s.Matches, brief(m, matched))
	return nil
}

// Partial counts the messages that a plan leaves although they have the search text within a longer value, and
// returns some of those values.
func (s *Selection) Partial(p *Plan) (count int, values []string) {
	for id, value := range s.partial {
		if _, erased := p.Locations[id]; !erased {
			count++
			values = append(values, value)
		}
	}
	slices.Sort(values)
	values = slices.Compact(values)
	return count, values[:min(len(values), maxPartialValues)]
}

// Doubt takes a message with a stored copy of which the search cannot tell whether it matches.
func (s *Selection) Doubt(m *api.Message) { s.doubtful = append(s.doubtful, brief(m, nil)) }

// Unexamined returns the doubtful messages that a plan leaves.
func (s *Selection) Unexamined(p *Plan) []api.Message {
	return slices.DeleteFunc(slices.Clone(s.doubtful), func(m api.Message) bool {
		_, erased := p.Locations[m.ID]
		return erased || s.matched[m.ID]
	})
}

func brief(m *api.Message, matched []apitypes.Match) api.Message {
	return api.Message{ID: m.ID, Location: m.Location, Name: m.Name, State: m.State, Received: m.Received, Matched: matched}
}
