package config

import (
	"fmt"
	"strconv"
	"strings"
)

// IsShared reports whether a receive location runs on every node, because its host is not clustered.
func (d *Deployment) IsShared(location string) bool {
	l, ok := d.ReceiveLocations[location]
	return ok && !d.Hosts[l.Host].Clustered
}

// runsOnEveryNode is like [Deployment.IsShared].
func (c *deploymentCheck) runsOnEveryNode(location string) bool {
	host := c.text("receive_locations", location, "host")
	return c.has("hosts", host) && !c.flag("hosts", host, "clustered", false) && !c.isSuspect(keyPath{"hosts", host, "clustered"})
}

// sharedLocation rejects a location on a host that is not clustered, if it cannot run on several
// nodes at the same time.
func (c *deploymentCheck) sharedLocation(name string) {
	host := c.text("receive_locations", name, "host")
	if !c.runsOnEveryNode(name) {
		return
	}
	why, alternative := c.exclusiveSource(name)
	if why == "" {
		why, alternative = c.exclusiveSetting(name)
	}
	if why == "" {
		return
	}
	remedy := fmt.Sprintf("set clustered: true on host %s (line %d)", host, c.place(keyPath{"hosts", host}, true).line)
	if alternative != "" {
		remedy += ", or " + alternative
	}
	c.errorf(keyPath{"receive_locations", name, "host"}, remedy, "host %s is not clustered, so every node would run this location, and %s", host, why)
}

// exclusiveSource returns why the adapter rules out competing consumers at a location, or "", and the
// change that would allow them, if there is one.
func (c *deploymentCheck) exclusiveSource(name string) (why, alternative string) {
	r, _ := c.reader(name)
	rules := c.reads(r.adapter)
	for _, property := range rules.Solitary {
		if r.endpoint[property] != nil {
			return "with " + property + " each node would receive every item", "remove " + property
		}
	}
	if !c.facts.Adapters[r.adapter].Exclusive || rules.Meets(r.endpoint, rules.Competing) {
		return "", ""
	}
	if property, value, ok := strings.Cut(rules.Competing, "="); ok {
		return fmt.Sprintf("without %s: %s, %s does not lock items at the source", property, value, r.adapter), fmt.Sprintf("set %s: %s in the endpoint", property, value)
	}
	return r.adapter + " cannot lock items at the source: items would be received more than once", ""
}

// exclusiveSetting is like exclusiveSource for the location's own settings.
func (c *deploymentCheck) exclusiveSetting(name string) (why, alternative string) {
	p := keyPath{"receive_locations", name}
	switch {
	case c.flag("receive_locations", name, "ordered", false):
		return "items on different nodes would overtake each other", "remove ordered"
	case c.text("receive_locations", name, "keep") == KeepCluster:
		return "content stored with keep: cluster needs a single owner", "remove keep"
	case c.text("receive_locations", name, "claims") != "":
		return "claim checks need a single owner", ""
	case c.lookup(p.with("schedule", "cron")) != nil:
		return "no node would finish a scheduled poll that another node began", "use schedule.every"
	}
	for _, key := range []string{"max_items", "max_bytes"} {
		if c.lookup(p.with("schedule", key)) != nil {
			return "each node would apply schedule." + key + " separately", "remove it"
		}
	}
	expectations, _ := c.lookup(p.with("expect")).([]any)
	for _, e := range expectations {
		spec, _ := e.(map[string]any)
		if n, _ := strconv.Atoi(fmt.Sprint(spec["at_least"])); n > 1 {
			return "each node would count only its own items for expect.at_least", "remove at_least"
		}
	}
	return "", ""
}
