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

// successions reports the locations that inherit items from others, and those that are held
// because their items get different keys.
func (e *redeployment) successions(s *pb.State) (effects []string) {
	all := ledger.Successions(s, e.command, e.records)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		is, source := all[name], e.command.GetSources()[name]
		if is.Held {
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
