package intake

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// unmatchedKey is the key prefix under which such an entry is passed to the next owner.
const unmatchedKey = "unmatched: "

// unmatched finds the new entries among those that a location's pattern passes over. They may be
// messages whose sender has changed their names.
type unmatched struct {
	// belongsElsewhere reports whether another endpoint reads or writes an entry. It may be nil.
	belongsElsewhere func(name string) bool

	// arrived holds when each entry appeared, or the zero time for those that need no report.
	arrived  map[string]time.Time
	reported bool
	baseline baseline
}

// update takes the entries of a report. The entries of the first listing are old, unless a previous owner
// saw them arrive or its baseline lacks them.
func (u *unmatched) update(report *adapterpb.LeftOut, now time.Time) {
	first := report.GetFirst() && !u.reported
	arrived := map[string]time.Time{}
	for _, g := range report.GetGroups() {
		if first {
			u.baseline.add(g)
		}
		for _, name := range unmatchedNames(g) {
			at, known := u.arrived[name]
			if !known && (!first || u.baseline.isNew(name)) {
				at = now
			}
			arrived[name] = at
		}
	}
	u.arrived = arrived
	u.reported = true
}

// newAmong returns the new entries of a group, oldest first.
func (u *unmatched) newAmong(names []string) (found []string) {
	for _, name := range names {
		switch {
		case u.arrived[name].IsZero():
		case u.belongsElsewhere != nil && u.belongsElsewhere(name):
			u.arrived[name] = time.Time{}
		default:
			found = append(found, name)
		}
	}
	slices.SortFunc(found, func(a, b string) int { return cmp.Or(u.arrived[a].Compare(u.arrived[b]), cmp.Compare(a, b)) })
	return found
}

// split divides a group into its old and its new entries.
func (u *unmatched) split(group apitypes.Left, names []string) []apitypes.Left {
	found := u.newAmong(names)
	if len(found) == 0 {
		return []apitypes.Left{group}
	}
	added := group
	added.Code = reasons.NewUnmatched
	added.Count = len(found)
	added.Names = found[:min(len(found), maxLeftNames)]
	added.Since = u.arrived[found[0]].UTC()
	if added.Count >= group.Count {
		return []apitypes.Left{added}
	}
	group.Count -= added.Count
	group.Names = slices.DeleteFunc(slices.Clone(group.Names), func(name string) bool { return !u.arrived[name].IsZero() })
	return []apitypes.Left{group, added}
}

// waiting returns the oldest new entries for the next owner.
func (u *unmatched) waiting() (all []Waiting) {
	found := u.newAmong(slices.Collect(maps.Keys(u.arrived)))
	for _, name := range found[:min(len(found), maxWaiting/2)] {
		all = append(all, Waiting{unmatchedKey + name, u.arrived[name]})
	}
	return all
}

// unmatchedNames returns all names in a group of unmatched entries, or nil.
func unmatchedNames(g *adapterpb.LeftOut_Group) []string {
	if g.GetCode() != reasons.Unmatched {
		return nil
	}
	return g.GetAllNames()
}
