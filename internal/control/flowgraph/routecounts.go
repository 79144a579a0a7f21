package flowgraph

import "slices"

// routeCounts finds the numbers that belong to a single route. Rates are counted by location and port,
// and backlogs by port, so a route has no number of its own where another path leads to the same port.
type routeCounts struct {
	// rates is keyed by location and port. The location "" stands for all that use routes.
	rates map[[2]string]routeRate
	// paths is the number of routes and other paths that lead to each port.
	paths map[string]int
	// pathsFrom counts them by location and port. The location "" stands for any.
	pathsFrom map[[2]string]int
}

type routeRate struct {
	perMinute float64
	shared    bool
}

func countRoutes(in Input) routeCounts {
	c := routeCounts{rates: map[[2]string]routeRate{}, paths: map[string]int{}, pathsFrom: map[[2]string]int{}}
	add := func(location string, ports ...string) {
		for _, port := range slices.Compact(slices.Sorted(slices.Values(ports))) {
			c.pathsFrom[[2]string{location, port}]++
			c.paths[port]++
		}
	}
	for _, r := range in.Deployment.Routes {
		add(r.OnlyLocation(), r.To...)
	}
	for name, l := range in.Deployment.ReceiveLocations {
		add(name, l.To...)
		add(name, l.FailedTo)
	}
	for _, p := range in.Deployment.SendPorts {
		add("", append(p.ResponsePorts(), p.Backup, p.FailedTo, p.ClaimCheck.Port)...)
	}
	for _, link := range in.Traffic.Links {
		if link.PerMinute == 0 || len(in.Deployment.ReceiveLocations[link.Location].To) > 0 {
			continue
		}
		pair, all := [2]string{link.Location, link.Port}, [2]string{"", link.Port}
		shared := !c.isOnlyPath(link.Location, link.Port)
		c.rates[pair] = routeRate{link.PerMinute, shared}
		c.rates[all] = routeRate{c.rates[all].perMinute + link.PerMinute, c.rates[all].shared || shared}
	}
	return c
}

// isOnlyPath reports whether a location's messages can reach a port in at most one way.
func (c routeCounts) isOnlyPath(location, port string) bool {
	return c.pathsFrom[[2]string{location, port}]+c.pathsFrom[[2]string{"", port}] <= 1
}

// edgeToRoute returns the edge from a location to a route with the given ports. Its rate is that of the
// slowest port that the route does not share.
func (c routeCounts) edgeToRoute(location string, ports []string) Edge {
	e := Edge{rateUnknown: true}
	for _, port := range ports {
		rate := c.rates[[2]string{location, port}]
		if !rate.shared && (e.rateUnknown || rate.perMinute < e.PerMinute) {
			e = Edge{PerMinute: rate.perMinute}
		}
	}
	return e
}

// edgeToPort returns the edge from a route for a location to one of its ports, which has a backlog.
func (c routeCounts) edgeToPort(location, port string, waiting int) Edge {
	e := c.edgeToRoute(location, []string{port})
	e.waitingUnknown = waiting > 0 && c.paths[port] > 1
	if !e.waitingUnknown {
		e.Waiting = waiting
	}
	return e
}
