package config

import (
	"fmt"
	"slices"
)

// flightPath has what the adapters along a location's path declare.
type flightPath struct {
	source inFlight
	ports  []string
	byPort map[string]flightLimit
}

type flightLimit struct {
	most   int
	reason string
}

// limitInFlight gives a location the lowest limit along its path. The exchange then fits the window
// to the messages' size and progress.
func (d *Deployment) limitInFlight(l *ReceiveLocation, path flightPath) {
	limit, reason := d.sourceLimit(l, path)
	for _, name := range path.ports {
		if port, ok := path.byPort[name]; ok && port.most < limit {
			limit, reason = port.most, fmt.Sprintf("port %s %s", name, port.reason)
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
