package bindings

import (
	"cmp"

	"github.com/fairlead-io/fairlead/runtime/config"
)

const orderDropped = "ordered delivery was dropped: the same messages also go to %s, whose backup would break the order; remove either the ordering or that backup"

// order marks the locations that feed ordered ports as ordered. Like the validation of deployments,
// it assumes that a route that names no location can match all of them.
func (c *converter) order() {
	for _, p := range c.ports {
		if backup := p.backup(); backup != nil && p.ordered {
			backup.skip("the port is ordered, and messages sent to a backup could overtake others")
		} else if backup != nil {
			backup.ordered = false
		}
		if p.stops && !p.ordered {
			p.note("stop sending on failure was dropped, because it applies only to ordered delivery")
		}
	}
	c.dropConflictingOrder()
	ordered := c.firstRouted(func(p *port) bool { return p.ordered })
	for _, l := range c.locations {
		l.orderedFor = cmp.Or(ordered[l], ordered[nil])
		if ordered[l] == "" && ordered[nil] != "" {
			l.note("delivers one message at a time, because the route to ordered port %s is not limited to particular locations", l.orderedFor)
		}
	}
}

// dropConflictingOrder unsets ordered on the ports that share a location with a port that has a backup.
func (c *converter) dropConflictingOrder() {
	backups, anyBackup := c.firstRouted(func(p *port) bool { return p.backup() != nil }), ""
	for _, l := range c.locations {
		l.backupPort = cmp.Or(backups[l], backups[nil])
		anyBackup = cmp.Or(anyBackup, l.backupPort)
	}
	for _, r := range c.routing.routes {
		conflict := cmp.Or(backups[r.location], backups[nil])
		if r.location == nil {
			conflict = anyBackup
		}
		for _, p := range r.to {
			if p.ordered && conflict != "" {
				p.ordered = false
				p.lacks(orderDropped, conflict)
			}
		}
	}
}

// writeOrder writes the ordering that the location's ports or its own adapter require.
func (l *location) writeOrder() {
	switch {
	case l.orderedFor != "":
		l.section.add("ordered", true, "port "+l.orderedFor+" is ordered")
	case l.ordered && l.backupPort != "":
		l.lacks(orderDropped, l.backupPort)
		return
	case l.ordered:
		l.section.add("ordered", true, "")
	case l.stops:
		l.note("stop on failure was dropped, because it applies only to ordered delivery; a failed message is suspended")
		return
	default:
		return
	}
	if l.stops {
		l.section.add("on_failure", config.FailureHolds, "")
	}
}

// firstRouted returns the name of the first matching port in each location's routes. The key nil
// stands for the routes that name no location.
func (c *converter) firstRouted(match func(*port) bool) map[*location]string {
	found := map[*location]string{}
	for _, r := range c.routing.routes {
		for _, p := range r.to {
			if found[r.location] == "" && match(p) {
				found[r.location] = p.name
			}
		}
	}
	return found
}
