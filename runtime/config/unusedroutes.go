package config

import (
	"slices"
	"strconv"
	"strings"
)

// unusedRoutes reports the routes that no message can reach, because a location with a to list ignores routes.
// Messages then go to another port than the author of the route expects.
func (c *deploymentCheck) unusedRoutes() {
	severity := Warning
	if c.facts.RefuseUnusedRoutes {
		severity = Error
	}
	locations := slices.DeleteFunc(slices.Clone(c.names("receive_locations")), func(name string) bool {
		return c.holdsClaims(name) || c.isBatchLocation(name)
	})
	hasTo := func(name string) bool { return len(c.list("receive_locations", name, "to")) > 0 }
	isRouted := func(name string) bool { return !hasTo(name) }
	noneIsRouted := len(locations) > 0 && !slices.ContainsFunc(locations, isRouted) && !c.rowsMayBeRouted
	for i, r := range c.routes() {
		p := keyPath{"routes", strconv.Itoa(i)}
		switch {
		case r.only == "" && noneIsRouted:
			c.add(severity, p, false, `can never apply, because routes are only for receive locations without "to", and there is none`,
				`replace a location's "to" with a route, or remove this route`)
		case r.only != "" && hasTo(r.only):
			if isRow := c.rowAt(keyPath{"receive_locations", r.only}) != ""; isRow && c.rowsMayBeRouted {
				continue // this row is an exception
			}
			c.add(severity, p, false, `can never apply, because its receive location has a "to" list, and so ignores routes`,
				`replace that list with a route, or remove this route`)
		}
	}
}

// mayRouteRows reports whether a repeated location, as written, takes its to from the rows. Each row then
// decides whether it uses routes, so a route is no mistake even if no row does now.
func mayRouteRows(locations *tree) bool {
	if locations == nil {
		return false
	}
	isFixed := func(port *tree) bool { return port.kind == scalarKind && !strings.Contains(port.text(), "${row:") }
	for _, l := range locations.fields {
		to := l.child("to")
		if l.child(forEachKey) == nil || to == nil {
			continue
		}
		if !isFixed(to) && !slices.ContainsFunc(to.items, isFixed) {
			return true
		}
	}
	return false
}

// HasUnusedRoutes reports whether a deployment file has a route that can never apply.
func HasUnusedRoutes(name string, data []byte) bool {
	s, err := deploymentSchema()
	if err != nil {
		return false // ParseDeployment reports it
	}
	c := readDeployment(name, data, Facts{}, s)
	if c.root == nil {
		return false
	}
	before := len(c.findings)
	c.unusedRoutes()
	return len(c.findings) > before
}

// BypassesRoutes reports whether routes are unused only because of an override, such as one that gives a
// location a port for a test. m may be nil.
func (m *Merged) BypassesRoutes() bool {
	if m == nil || !m.overridden || !HasUnusedRoutes(m.Name, m.Data) {
		return false
	}
	written, err := Merge(m.written, nil)
	return err == nil && !HasUnusedRoutes(written.Name, written.Data)
}
