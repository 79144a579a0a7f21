package bindings

// routeEntry is one route of the deployment.
type routeEntry struct {
	location *location // nil if the route does not name a location
	when     string
	to       []*port
	comment  string
}

// addRoutes converts the subscriptions to routes. Those with the same condition are merged.
func (c *converter) addRoutes() {
	type target struct {
		route *routeEntry
		port  *port
	}
	byWhen, seen := map[string]*routeEntry{}, map[target]bool{}
	add := func(l *location, when string, ports []*port) {
		for _, p := range ports {
			r := byWhen[when]
			if r == nil {
				r = &routeEntry{location: l, when: when}
				byWhen[when], c.routing.routes = r, append(c.routing.routes, r)
			}
			if !seen[target{r, p}] {
				seen[target{r, p}], r.to = true, append(r.to, p)
			}
		}
	}
	for _, s := range c.routing.subscriptions {
		when, ports := s.when(), s.routed()
		if s.locations == nil {
			add(nil, when, ports)
		} else if when != "" {
			when = " && " + when
		}
		for _, l := range s.locations {
			add(l, "location == "+quote(l.name)+when, ports)
		}
	}
	for _, l := range c.locations {
		add(l, "location == "+quote(l.name), l.archives)
	}
	if len(c.routing.routes) == 0 && len(c.locations) > 0 {
		c.addPlaceholderRoute()
	}
}

// addPlaceholderRoute adds a route that never matches, because a deployment with locations is
// invalid without any route.
func (c *converter) addPlaceholderRoute() {
	p := c.addPort(&c.locations[0].endpoint, "unrouted", "NULL")
	p.of = "placeholder for the route below; it gets no messages"
	c.routing.routes = []*routeEntry{{when: "false", to: []*port{p}, comment: "This route never matches, so messages are suspended. Replace it with your own routes."}}
}

// addPort adds a port that is not in the export. It runs in the host of the given endpoint.
func (c *converter) addPort(from *endpoint, title, adapter string) *port {
	p := &port{attempts: 3, interval: 5, subscribed: true, endpoint: endpoint{x: c.x, file: from.file, at: from.at, host: from.host,
		title: title, name: c.x.portNames.of(title, "port"), adapter: adapter, props: newProperties()}}
	c.ports = append(c.ports, p)
	return p
}

func (c *converter) routeSections() (all []*section) {
	for _, r := range c.routing.routes {
		s := &section{}
		if r.comment != "" {
			s.head = []string{r.comment}
		}
		s.add("when", r.when, "")
		to := make([]string, len(r.to))
		for i, p := range r.to {
			to[i] = p.name
		}
		s.add("to", to, "")
		all = append(all, s)
	}
	return all
}
