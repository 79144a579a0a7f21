package config

import (
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
)

// inFlightRuleSince is the version of the defaults from which a location follows limitInFlight.
const inFlightRuleSince = "0.8"

func (d *Deployment) hasInFlightRule(endpoint string) bool {
	return slices.Index(defaults.Versions, d.defaultsOf(endpoint)) >= slices.Index(defaults.Versions, inFlightRuleSince)
}

// flightPath has what the adapters along a location's path declare.
type flightPath struct {
	source inFlight
	ports  []string
	byPort map[string]inFlight
}

// limitInFlight gives a location the lowest limit along its path. The exchange then fits the window
// to the messages' size and progress.
func (d *Deployment) limitInFlight(l *ReceiveLocation, path flightPath) {
	limit, reason := d.sourceLimit(l, path)
	for _, name := range path.ports {
		if n, why := portLimit(d.SendPorts[name], path.byPort[name]); n < limit {
			limit, reason = n, fmt.Sprintf("port %s %s", name, why)
		}
	}
	l.MaxInFlight = limit
	l.inFlightReason = reason
	if limit > generalInFlight && !path.source.listens { // a sender's timeout would expire outside the window
		l.minInFlight = generalInFlight
		l.widens = path.source.widens
	}
}

func (d *Deployment) sourceLimit(l *ReceiveLocation, path flightPath) (limit int, reason string) {
	hasSteps := func(port string) bool { return len(d.SendPorts[port].Steps) > 0 }
	isDirect := len(l.To) > 0 && len(l.Steps) == 0 && !slices.ContainsFunc(path.ports, hasSteps)
	switch {
	case !d.Hosts[l.Host].Clustered:
		return generalInFlight, "the location shares its messages with other nodes"
	case l.Ordered:
		return generalInFlight, "the location is ordered"
	case l.Delivery == AtLeastOnce:
		return generalInFlight, "with delivery: at-least-once, a crash repeats all of them"
	case path.source.listens && !isDirect:
		return generalInFlight, "with steps or routes, further senders could time out instead of being asked to retry"
	}
	return max(generalInFlight, path.source.most()), "the limit of adapter " + l.Adapter + " for this source"
}

func portLimit(p SendPort, declared inFlight) (limit int, reason string) {
	switch {
	case p.Ordered || p.Rate != "":
		return generalInFlight, "is ordered or has a rate"
	case p.InDoubt == "suspend":
		return generalInFlight, "has in_doubt: suspend, so a crash can suspend all of them"
	case len(p.ResponseSteps)+len(p.ResponseRoutes)+len(p.ResponseTo) > 0:
		return generalInFlight, "has responses, which a crash can lose"
	case !p.defaultInFlight && declared.most() > 0:
		return max(generalInFlight, declared.most()), "sets max_in_flight"
	}
	return max(generalInFlight, declared.most()), "has that limit from adapter " + p.Adapter
}

// keepEarlierInFlight gives a location the value of the defaults up to 0.7. Its results must not change.
func (d *Deployment) keepEarlierInFlight(l *ReceiveLocation, path flightPath) {
	l.inFlightReason = `the default before defaults: "` + inFlightRuleSince + `"`
	if !d.Hosts[l.Host].Clustered || len(l.To) == 0 || len(l.Steps) > 0 || l.Ordered {
		return
	}
	always, most := path.source.always, path.source.byRule
	isPaced := len(l.To) == 1 && l.Delivery != AtLeastOnce
	for _, name := range path.ports {
		always = min(always, path.byPort[name].always)
		most = min(most, path.byPort[name].most())
		p := d.SendPorts[name]
		isPaced = isPaced && p.InDoubt != "suspend" && len(p.ResponseSteps) == 0
	}
	l.MaxInFlight = max(generalInFlight, always)
	if isPaced && most > l.MaxInFlight {
		l.minInFlight = l.MaxInFlight
		l.MaxInFlight = most
		l.widens = path.source.widens
	}
}

// InFlightReason says why the location has its limit of messages in flight.
func (l ReceiveLocation) InFlightReason() string {
	switch {
	case l.Ordered && l.OrderBy == "":
		return "the location is ordered"
	case !l.defaultInFlight:
		return "set in the deployment"
	}
	return l.inFlightReason
}
