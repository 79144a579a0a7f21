package view

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/erasure"
	"github.com/fairlead-io/fairlead/runtime/internal/peererr"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// SelectForErasure returns the messages that an erasure with a filter concerns. Unlike a list, it matches text only
// as a whole value, and also searches the stored copies that have outlived their history.
func (v *View) SelectForErasure(ctx context.Context, f api.MessageFilter) (*erasure.Selection, error) {
	s, err := erasure.NewSelection(f)
	if err != nil {
		return nil, err
	}
	if f == (api.MessageFilter{ID: f.ID, History: true}) && len(f.ID) == messageIDLen {
		return s, v.selectByID(ctx, f.ID, s)
	}
	if err := v.EachMessage(ctx, f, s.Offer); err != nil {
		return nil, err
	}
	return s, v.selectFromCopies(ctx, f, s)
}

// ErasureCoverage says what SelectForErasure cannot search. Gaps in the history do not count, because only
// the stored copies can be read there.
func (v *View) ErasureCoverage(ctx context.Context, f api.MessageFilter) (*apitypes.Coverage, error) {
	page, err := v.histories(ctx, &peerpb.HistoryRequest{Message: "none"})
	facts := v.historyFacts(&f)
	c := &apitypes.Coverage{Gaps: facts.unknownNames()}
	for _, name := range facts.members {
		if page.nodes[name] == nil {
			c.MissingNodes = append(c.MissingNodes, name)
			c.Gaps = append(c.Gaps, "node "+name+" "+peererr.Describe(page.failed[name])+", so its stored copies were not searched")
		}
	}
	if v.cfg.Journal != nil {
		c.Gaps = append(c.Gaps, skewsAtBounds(v.cfg.Journal.Reader().Skews(), period{f.Since, f.Until})...)
	}
	c.Complete = len(c.Gaps) == 0
	return c, err
}

// selectByID selects one message, even if it is only in the journal: its content may still be readable.
func (v *View) selectByID(ctx context.Context, id string, s *erasure.Selection) error {
	m, err := v.Message(ctx, id)
	if err != nil {
		return err
	}
	return s.Offer(m)
}

func (v *View) selectFromCopies(ctx context.Context, f api.MessageFilter, s *erasure.Selection) error {
	request := requestOf(&f)
	request.Copies = true
	request.Limit = tracking.MaxLimit
	page, err := v.wholeHistories(ctx, request)
	if err = cmp.Or(err, page.unavailable()); err != nil {
		return err
	}
	if !page.Horizon.IsZero() {
		return api.BadRequest("more than %d stored copies may match; add --search, or select a shorter period", tracking.MaxLimit)
	}
	whole, err := newHistoryMatcher(f, v.renames())
	if err != nil {
		return err
	}
	scope, err := newHistoryMatcher(withoutContentConditions(f), v.renames())
	if err != nil {
		return err
	}
	items := v.items()
	inLedger := items.find(page.Records)
	for i, m := range items.messagesWith(ctx, &f, page.Records, inLedger) {
		r := &page.Records[i]
		matches, err := whole.matches(m, r)
		if matches {
			err = s.Offer(&m)
		}
		if err != nil {
			return err
		}
		if _, known := inLedger[m.ID]; known && m.State == api.MessageInFlight {
			continue // its parts are still being recorded
		}
		if inScope, _ := scope.matches(m, r); inScope && hasStep(r, tracking.Unexamined) { // only a condition can fail
			s.Doubt(&m)
		}
	}
	return nil
}

// withoutContentConditions removes the conditions that may refer to the properties that steps set.
func withoutContentConditions(f api.MessageFilter) api.MessageFilter {
	f.Text, f.Search, f.Where = "", "", ""
	return f
}

// EarlierAttempts returns the location of each interrupted attempt at the messages' items, by ID.
func (v *View) EarlierAttempts(ctx context.Context, messages []api.Message) (map[string]string, error) {
	attempts := map[string]string{}
	for some := range slices.Chunk(messages, keyLookupSize) {
		page, err := v.sameItems(ctx, some, time.Time{})
		if err = cmp.Or(err, page.unavailable()); err != nil {
			return nil, err
		}
		replacements := map[string]string{}
		found := v.items().messagesOf(ctx, &api.MessageFilter{}, page.Records)
		for i := range found {
			if m := &found[i]; m.State == apitypes.MessageNotSent {
				replacements[m.ID] = m.ReplacedBy
			}
		}
		selected := map[string]string{}
		for i := range some {
			selected[some[i].ID] = some[i].Location
		}
		for id, last := range replacements {
			for replacements[last] != "" { // each one was received later
				last = replacements[last]
			}
			if location, ok := selected[last]; ok {
				attempts[id] = location
			}
		}
	}
	return attempts, nil
}
