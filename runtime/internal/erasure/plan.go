package erasure

import (
	"context"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// maxPlanned limits the messages of one command, with their parts.
const maxPlanned = 1_000_000

// Relatives describes a message and those that share its data.
type Relatives struct {
	State, Key string
	// Cause is the message whose stored content includes this one: a part's item, or a response's request.
	Cause string
	// Derived lists its parts, responses and resent copies.
	Derived []string
	// Versions lists the message that it corrects, and its own correction. They have nearly the same content.
	Versions []string
}

func (r Relatives) all() []string { return slices.Concat(r.Derived, r.Versions) }

// Lookup returns the relatives of those messages that are in the history or the journal.
type Lookup func(ctx context.Context, messages []string) (map[string]Relatives, error)

// Plan is the extent of an erasure.
type Plan struct {
	// Selected has the matches that can be erased.
	Selected []api.Message
	// Items has the outermost cause of each, or the match itself.
	Items []api.Message
	// Locations has the location of each message to erase, by ID.
	Locations map[string]string
	// Unfinished has the IDs of the messages that are left alone.
	Unfinished map[string]bool
}

// isFinished reports whether a message in the state can be erased. That includes the states not-sent and
// unknown, because no node will continue such a message.
func isFinished(state string) bool {
	return slices.Contains([]string{api.MessageSettled, api.MessageDelivered, api.MessageDiscarded, apitypes.MessageNotSent, apitypes.MessageUnknown}, state)
}

// NewPlan adds to the confirmed matches of a search their causes, and everything derived from them. The other
// parts of a cause are not included, because they may concern other people.
func NewPlan(ctx context.Context, matches []api.Message, confirmed func(id string) bool, lookup Lookup) (*Plan, error) {
	known, err := withCauses(ctx, matches, lookup)
	if err != nil {
		return nil, err
	}
	isOpen := func(id string) bool { return known[id].State != "" && !isFinished(known[id].State) }
	p := &Plan{Locations: map[string]string{}, Unfinished: map[string]bool{}}
	derived, versionsOfCauses := map[string]string{}, map[string]string{}
	for _, m := range matches {
		lineage := append([]string{m.ID}, causesOf(m.ID, known)...)
		if !isFinished(m.State) || slices.ContainsFunc(lineage, isOpen) {
			p.Unfinished[m.ID] = true
			continue
		}
		if !confirmed(m.ID) {
			continue
		}
		p.Selected = append(p.Selected, m)
		item := lineage[len(lineage)-1]
		if _, listed := p.Locations[item]; !listed {
			p.Items = append(p.Items, api.Message{ID: item, Location: m.Location, Key: known[item].Key})
		}
		for _, id := range lineage {
			p.Locations[id] = m.Location
			for _, version := range known[id].Versions {
				versionsOfCauses[version] = m.Location
			}
		}
		for _, id := range known[m.ID].all() {
			derived[id] = m.Location
		}
	}
	if err := p.add(ctx, versionsOfCauses, lookup, func(r Relatives) []string { return r.Versions }); err != nil {
		return nil, err
	}
	return p, p.add(ctx, derived, lookup, Relatives.all)
}

// withCauses looks up messages, their causes, and the causes of those.
func withCauses(ctx context.Context, messages []api.Message, lookup Lookup) (map[string]Relatives, error) {
	known := map[string]Relatives{}
	var wanted []string
	for i := range messages {
		wanted = append(wanted, messages[i].ID)
	}
	for len(wanted) > 0 {
		slices.Sort(wanted)
		found, err := lookup(ctx, slices.Compact(wanted))
		if err != nil {
			return nil, err
		}
		maps.Copy(known, found)
		wanted = nil
		for _, r := range found {
			if _, has := known[r.Cause]; r.Cause != "" && !has {
				wanted = append(wanted, r.Cause)
			}
		}
	}
	return known, nil
}

func causesOf(id string, known map[string]Relatives) (causes []string) {
	for id = known[id].Cause; id != "" && !slices.Contains(causes, id); id = known[id].Cause {
		causes = append(causes, id)
	}
	return causes
}

// add adds the messages in next, which maps IDs to locations, and recursively adds the relatives returned by follow.
// It includes messages that are missing from the history, because a node that is down may have them.
func (p *Plan) add(ctx context.Context, next map[string]string, lookup Lookup, follow func(Relatives) []string) error {
	seen := map[string]bool{}
	for len(next) > 0 {
		if len(p.Locations)+len(next) > maxPlanned {
			return api.BadRequest("the matches have more than %d parts; select a shorter period", maxPlanned)
		}
		found, err := lookup(ctx, slices.Collect(maps.Keys(next)))
		if err != nil {
			return err
		}
		current := next
		next = map[string]string{}
		for id, location := range current {
			seen[id] = true
			r, recorded := found[id]
			if recorded && !isFinished(r.State) {
				p.Unfinished[id] = true
				continue
			}
			p.Locations[id] = location
			for _, child := range follow(r) {
				if !seen[child] {
					next[child] = location
				}
			}
		}
	}
	return nil
}
