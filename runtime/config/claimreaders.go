package config

import (
	"fmt"
	"slices"
	"strings"
)

// sharedClaims refuses two locations that both receive a claim if either removes its content: the
// other location would find the content gone.
func (c *deploymentCheck) sharedClaims() {
	var earlier []reader
	for _, name := range c.inFileOrder("receive_locations") {
		if c.text("receive_locations", name, "claims") == "" {
			continue
		}
		r, ok := c.reader(name)
		if !ok {
			continue
		}
		for _, other := range earlier {
			removes := c.removesSharedContent(r, other)
			if removes == "" || !c.receiveSameClaims(r, other) {
				continue
			}
			severity := Error
			if !r.enabled || !other.enabled {
				severity = Warning
			}
			remedy := "read the messages with one location that has all ports in to"
			if property, value, ok := strings.Cut(c.reads(c.text("receive_locations", removes, "adapter")).Keeps, "="); ok {
				remedy += fmt.Sprintf(", or set %s: %s at %s and delete old content with a job of your own", property, value, removes)
			}
			c.add(severity, keyPath{"receive_locations", name, "claims"}, true, fmt.Sprintf(
				"receives the same claims as %s, and %s removes their content after the first delivery: the other location would lose the message",
				c.formatPosition(keyPath{"receive_locations", other.name, "claims"}), removes), remedy)
			break
		}
		earlier = append(earlier, r)
	}
}

// removesSharedContent returns the location that removes content which both readers fetch, or "".
func (c *deploymentCheck) removesSharedContent(a, b reader) string {
	x, okX := c.reader(c.text("receive_locations", a.name, "claims"))
	y, okY := c.reader(c.text("receive_locations", b.name, "claims"))
	if !okX || !okY {
		return ""
	}
	// Locations of different adapters or servers may still reach the same files.
	if x.source == y.source && !c.reads(x.adapter).Intersect(x.endpoint, y.endpoint) && x.name != y.name {
		return ""
	}
	for _, files := range []reader{x, y} {
		if rules := c.reads(files.adapter); !rules.Meets(files.endpoint, rules.Keeps) {
			return files.name
		}
	}
	return ""
}

// receiveSameClaims reports whether one message's claim can reach both locations: they each get all
// messages of one queue, or read two queues whose ports store the message's content in one file.
func (c *deploymentCheck) receiveSameClaims(a, b reader) bool {
	if a.source == b.source {
		return c.reads(a.adapter).Broadcast(a.endpoint, b.endpoint)
	}
	toB := c.claimPorts(b)
	for _, x := range c.claimPorts(a) {
		for _, y := range toB {
			if c.contentPort(x) == c.contentPort(y) && c.sentTogether(x, y) {
				return true
			}
		}
	}
	return false
}

// claimPorts returns the ports with a claim check that send to a location's source.
func (c *deploymentCheck) claimPorts(r reader) (ports []string) {
	for _, name := range c.names("send_ports") {
		endpoint, ok := c.section("send_ports", name)["endpoint"].(map[string]any)
		if ok && c.contentPort(name) != "" && c.text("send_ports", name, "adapter") == r.adapter &&
			r.adapter+" "+c.facts.Adapters[r.adapter].Source(endpoint) == r.source {
			ports = append(ports, name)
		}
	}
	return ports
}

// sentTogether reports whether a location or a route sends its messages to both ports.
func (c *deploymentCheck) sentTogether(x, y string) bool {
	both := func(to []string) bool { return slices.Contains(to, x) && slices.Contains(to, y) }
	return slices.ContainsFunc(c.routes(), func(r writtenRoute) bool { return both(r.to) }) ||
		slices.ContainsFunc(c.names("receive_locations"), func(name string) bool { return both(c.list("receive_locations", name, "to")) })
}
