package view

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// visibleNames has the names that a caller may know. Other applications' names count as not deployed.
type visibleNames struct {
	applications, locations, ports []string
	// recorded also has the removed locations that the ledger remembers.
	recorded []string
}

func (v *View) namesVisibleTo(own api.ApplicationSet) (n visibleNames) {
	v.cfg.Deployed.View(func(s *pb.State) {
		n.applications = slices.Collect(maps.Keys(ledger.Applications(s)))
		if d := v.cfg.Deployed.Of(s); d != nil {
			n.locations = slices.Collect(maps.Keys(d.ReceiveLocations))
			n.ports = slices.Collect(maps.Keys(d.SendPorts))
		}
		for _, r := range s.GetRecords() {
			n.recorded = append(n.recorded, r.GetLocation())
		}
	})
	isForeign := func(name string) bool { return !own.Owns(name) }
	n.applications = slices.DeleteFunc(n.applications, func(name string) bool { return !own.Has(name) })
	n.locations = slices.DeleteFunc(n.locations, isForeign)
	n.ports = slices.DeleteFunc(n.ports, isForeign)
	n.recorded = slices.DeleteFunc(n.recorded, isForeign)
	return n
}

// explainNames describes the names in a filter that are not deployed. They are not errors, because
// the history outlives deployments.
func (v *View) explainNames(ctx context.Context, f *api.MessageFilter) (warnings []string) {
	own := api.ApplicationsWith(ctx, appname.View)
	names := v.namesVisibleTo(own)
	// A team's filter lists all of its applications by default, including undeployed ones.
	isDeployed := func(application string) bool { return slices.Contains(names.applications, application) }
	if f.Application != "" && !slices.ContainsFunc(strings.Split(f.Application, ","), isDeployed) {
		warnings = append(warnings, notDeployed("application", f.Application, names.applications))
	}
	if f.Location != "" && !slices.Contains(names.locations, f.Location) {
		warning := notDeployed("location", f.Location, names.recorded)
		if current := v.renames().Follow(f.Location, time.Now()); current != f.Location && own.Owns(current) {
			warning = fmt.Sprintf("location %q is now %s; use that name to find its messages", f.Location, current)
		}
		warnings = append(warnings, warning)
	}
	if f.Port != "" && !slices.Contains(names.ports, f.Port) {
		warnings = append(warnings, notDeployed("port", f.Port, names.ports))
	}
	return warnings
}

func notDeployed(kind, name string, known []string) string {
	if slices.Contains(known, name) {
		return fmt.Sprintf("%s %q is no longer deployed", kind, name)
	}
	if similar := appname.Closest(name, known); len(similar) > 0 {
		return fmt.Sprintf("%s %q not found; did you mean %s?", kind, name, strings.Join(similar, " or "))
	}
	return fmt.Sprintf("%s %q not found; see `fairlead %[1]s list`", kind, name)
}
