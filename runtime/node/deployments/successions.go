package deployments

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// starts reports what start: new does at each location.
func (e *redeployment) starts(s *pb.State, holds map[string]*pb.Hold) (effects []string) {
	sources := e.command.GetSources()
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		h := holds[name]
		if h.GetDelivered() {
			effects = append(effects, fmt.Sprintf("location %s skips the items in its first successful listing, because of start: new; "+
				"items that are not ready yet, such as files younger than min_age, will be delivered; "+
				"it stays held unless it keeps its items after delivery", name))
			continue
		}
		if h != nil {
			effects = append(effects, fmt.Sprintf("location %s is held: %s", name, ledger.HeldText(name, h)))
			continue
		}
		if !sources[name].GetStartNew() {
			continue
		}
		record := e.records[name]
		was := s.GetRecords()[record].GetLocation()
		alreadySet := ledger.Current(s, appname.Of(was)).GetSources()[was].GetStartNew()
		if !alreadySet && !s.GetHeld()[record].GetStart() {
			effects = append(effects, fmt.Sprintf("location %s has been deployed on this source before, so start: new skips nothing now", name))
		}
	}
	return effects
}

// successions reports the locations that inherit items from others, and those that are held
// because their items get different keys.
func (e *redeployment) successions(s *pb.State) (effects []string) {
	all := ledger.Successions(s, e.command, e.records)
	starts := ledger.StartHolds(s, e.command, e.records, all)
	effects = e.starts(s, starts)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		is, source := all[name], e.command.GetSources()[name]
		if is.Held && starts[name] == nil {
			effects = append(effects, fmt.Sprintf("location %s is held: its items are identified differently (%s, was %s), so it would send the delivered ones again; "+
				"roll back, or run `fairlead location release %s --as delivered` or `--as new`",
				name, cmp.Or(source.GetItemKeys(), "defaults"), cmp.Or(is.ItemKeys, "defaults"), name))
			continue
		}
		var from []string
		for _, key := range is.Predecessors {
			// Other records rarely share items with this one, and would be reported at every
			// change.
			r := s.GetRecords()[key]
			if len(s.GetLocations()[key].GetFates()) == 0 || r.GetFolder() == "" && appname.Of(r.GetLocation()) != appname.Of(name) {
				continue
			}
			_, stays := e.to.ReceiveLocations[r.GetLocation()]
			if _, former := ledger.LocationOf(s, key); !former && r.GetFolder() == source.GetFolder() && (e.records[name] == "" || !stays) {
				from = append(from, r.GetLocation())
			}
		}
		if len(from) > 0 {
			slices.Sort(from)
			effects = append(effects, fmt.Sprintf("location %s takes over the known items of %s that it reads: they are not sent again to destinations that have them", name, strings.Join(from, ", ")))
		}
	}
	return effects
}
