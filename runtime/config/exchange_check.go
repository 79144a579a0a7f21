package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/runtime/route"
	"github.com/fairlead-io/fairlead/runtime/schedule"
)

// routing checks the routes, and that every location and port has a way.
func (c *deploymentCheck) routing() {
	for i, r := range c.routes() {
		p := keyPath{"routes", strconv.Itoa(i)}
		c.portNames(p.with("to"), r.to)
		if when, ok := c.lookup(p.with("when")).(string); ok && when != "" && !c.isSuspect(p.with("when")) {
			c.condition(p.with("when"), when)
		}
	}
	for _, name := range c.names("receive_locations") {
		p := keyPath{"receive_locations", name}
		if len(c.list("receive_locations", name, "to")) == 0 && !c.holdsClaims(name) && len(c.routes()) == 0 && !c.isSuspect(p.with("to")) && !c.isSuspect(keyPath{"routes"}) {
			c.add(Error, p.with("to"), true, "names no send port, and there are no routes: nothing would go anywhere", "name the send ports that get every item, or write routes")
		}
	}
}

// writtenRoute is a route as far as it has the right types.
type writtenRoute struct {
	when string
	only string // the one location that it can match; empty: any
	to   []string
}

func (c *deploymentCheck) routes() []writtenRoute {
	if c.listed == nil {
		c.listed = c.readRoutes()
	}
	return c.listed
}

func (c *deploymentCheck) readRoutes() []writtenRoute {
	routes := []writtenRoute{}
	items, _ := c.value["routes"].([]any)
	for _, item := range items {
		section, _ := item.(map[string]any)
		var r writtenRoute
		r.when, _ = section["when"].(string)
		r.only = onlyFor(r.when)
		ports, _ := section["to"].([]any)
		for _, port := range ports {
			name, _ := port.(string)
			r.to = append(r.to, name)
		}
		routes = append(routes, r)
	}
	return routes
}

func (c *deploymentCheck) condition(p keyPath, when string) {
	if err := route.CompileWhen(when); err != nil {
		c.errorf(p, "see https://cel.dev for the language; fairlead route test shows what a route does", "%s", wrongExpression(err))
		return
	}
	if only := onlyFor(when); only != "" && !c.has("receive_locations", only) {
		c.warnf(p, c.suggestion(only, c.names("receive_locations"), "receive locations", "add it under receive_locations"),
			"there is no receive location %s: the route matches nothing", quoted(only))
	}
}

func wrongExpression(err error) string {
	var e *route.Error
	if errors.As(err, &e) && e.Line > 0 {
		return fmt.Sprintf("is not a right expression: %v", e)
	}
	return err.Error()
}

// portNames checks a list of send ports.
func (c *deploymentCheck) portNames(p keyPath, to []string) {
	ports, seen := c.names("send_ports"), make(map[string]bool, len(to))
	for i, port := range to {
		twice := seen[port]
		seen[port] = true
		at := p.with(strconv.Itoa(i))
		switch {
		case port == "":
			if c.lookup(at) == "" {
				c.errorf(at, c.suggestion("", ports, "send ports", "add one under send_ports"), "is empty, want the name of a send port")
			}
		case twice:
			c.errorf(at, "remove one of them", "send port %s stands twice", quoted(port))
		case !c.has("send_ports", port) && !c.isSuspect(at) && !c.isSuspect(keyPath{"send_ports"}):
			c.errorf(at, c.suggestion(port, ports, "send ports", "add it under send_ports"), "there is no send port %s", quoted(port))
		}
	}
}

// reach are the ports that a location's items may go to, without backups: sorted, each
// once.
func (c *deploymentCheck) reach(location string) []string {
	ports, ok := c.reached[location]
	if ok {
		return ports
	}
	if ports = slices.Clone(c.list("receive_locations", location, "to")); len(ports) == 0 {
		for _, r := range c.routes() {
			if r.only == location {
				ports = append(ports, r.to...)
			}
		}
		ports = append(ports, c.reachedByAll()...)
	}
	slices.Sort(ports)
	ports = slices.Compact(ports)
	if c.reached == nil {
		c.reached = map[string][]string{}
	}
	c.reached[location] = ports
	return ports
}

// reachedByAll are the ports of the routes that are for no single location.
func (c *deploymentCheck) reachedByAll() []string {
	if c.common == nil {
		c.common = []string{}
		for _, r := range c.routes() {
			if r.only == "" {
				c.common = append(c.common, r.to...)
			}
		}
		slices.Sort(c.common)
		c.common = slices.Compact(c.common)
	}
	return c.common
}

// reaches reports whether a location's items may go to a port.
func (c *deploymentCheck) reaches(location, port string) bool {
	_, ok := slices.BinarySearch(c.reach(location), port)
	return ok
}

// order checks what a location says of order, and refuses what would break it.
func (c *deploymentCheck) order(name string) {
	p := keyPath{"receive_locations", name}
	l := c.section("receive_locations", name)
	ordered := c.flag("receive_locations", name, "ordered", false)
	key, keyed := l["order_by"].(string)
	if keyed && !c.isSuspect(p.with("order_by")) {
		if _, err := route.CompileKey(key); err != nil {
			c.errorf(p.with("order_by"), `write an expression that gives a text, such as context["ftp.directory"]`, "%s", wrongExpression(err))
		}
	}
	if !ordered {
		for _, k := range []string{"order_by", "on_failure"} {
			if _, ok := l[k]; ok && !c.isSuspect(p.with(k)) && !c.isSuspect(p.with("ordered")) {
				c.errorf(p.with(k), "write ordered: true, or remove it", "has no effect: the location keeps no order")
			}
		}
		return
	}
	if n, ok := number64(c.lookup(p.with("max_in_flight"))); ok && n > 1 && !keyed {
		c.errorf(p.with("max_in_flight"), "remove it, or write order_by", "is %d, but ordered items go one after the other", n)
	}
	if l["on_failure"] == FailureHolds && l["delivery"] == AtLeastOnce {
		c.errorf(p.with("delivery"), "write exactly-once, or on_failure: suspend", "what holds the others has to be recorded")
	}
	for _, port := range c.reach(name) {
		if backup := c.text("send_ports", port, "backup"); backup != "" {
			c.errorf(p.with("ordered"), "remove one of the two", "the order breaks at %s: what that gives up goes another way", c.spot(keyPath{"send_ports", port, "backup"}))
		}
	}
}

// number64 is a whole number of a file.
func number64(v any) (int64, bool) {
	text, ok := v.(interface{ Int64() (int64, error) })
	if ok {
		n, err := text.Int64()
		return n, err == nil
	}
	switch n := v.(type) {
	case int64:
		return n, true
	case int:
		return int64(n), true
	}
	return 0, false
}

// timezone checks a section's time zone, and returns it, or "" if it is invalid.
func (c *deploymentCheck) timezone(p keyPath, section map[string]any) string {
	zone, _ := section["timezone"].(string)
	_, err := schedule.LoadZone(zone)
	if err == nil || c.isSuspect(p.with("timezone")) {
		return zone
	}
	const remedy = "write a name of the IANA database, such as Europe/Paris or UTC"
	if errors.Is(err, schedule.ErrLocal) {
		c.errorf(p.with("timezone"), remedy, "%s %s", quoted(zone), err)
	} else {
		c.errorf(p.with("timezone"), remedy, "unknown time zone %s", quoted(zone))
	}
	return ""
}

// times checks a window, a cron expression and their time zone, which stand in the
// same section.
func (c *deploymentCheck) times(p keyPath) {
	section, _ := c.lookup(p).(map[string]any)
	zone := c.timezone(p, section)
	window, hours := section["window"].(string)
	var open *schedule.Window
	if hours && !c.isSuspect(p.with("window")) {
		var err error
		if open, err = schedule.ParseWindow(window, zone); err != nil {
			c.errorf(p.with("window"), "write it as 06:00-22:00 or Mon-Fri 06:00-22:00, Sat 08:00-12:00", "%v", err)
		}
	}
	cron, jobs := section["cron"].(string)
	if jobs && !c.isSuspect(p.with("cron")) {
		if polls, err := schedule.ParseCron(cron, zone); err != nil {
			c.errorf(p.with("cron"), "write it as 30 6 * * 1-5: minute, hour, day, month, day of the week", "%s %v", quoted(cron), err)
		} else if open != nil && !polls.EverWithin(open) {
			c.errorf(p.with("cron"), "choose a time within the window, or remove the window", "%s is always outside the window %s, so the source would never be polled", quoted(cron), quoted(window))
		}
		if _, both := section["every"]; both {
			c.errorf(p.with("every"), "remove one of them", "cron says when the source is polled")
		}
	}
	if _, ok := section["timezone"]; ok && !hours && !jobs && !c.isSuspect(p.with("timezone")) {
		c.warnf(p.with("timezone"), "remove it", "has no effect: there is no window and no cron that it belongs to")
	}
}

// port checks a send port's own settings.
func (c *deploymentCheck) port(name string) {
	p := keyPath{"send_ports", name}
	c.times(p)
	if rate, ok := c.section("send_ports", name)["rate"].(string); ok && !c.isSuspect(p.with("rate")) {
		if _, err := parseRate(rate); err != nil {
			c.errorf(p.with("rate"), "write it as 50/s, 600/m or 10/h", "%v", err)
		}
	}
	if n, ok := number64(c.lookup(p.with("max_in_flight"))); ok && n > 1 && c.flag("send_ports", name, "ordered", false) {
		c.errorf(p.with("max_in_flight"), "remove it", "is %d, but an ordered port sends one message at a time", n)
	}
	c.backup(p.with("backup"), name)
	c.backupAfter(p.with("backup_after"), name)
	c.claimCheck(p.with("claim_check"), name)
	c.fedInOrder(p.with("ordered"), name)
}

// backup refuses one that is not there, or leads back.
func (c *deploymentCheck) backup(p keyPath, name string) {
	backup := c.text("send_ports", name, "backup")
	switch {
	case backup == "" || c.isSuspect(p):
		return
	case !c.has("send_ports", backup):
		c.errorf(p, c.suggestion(backup, c.names("send_ports"), "send ports", "add it under send_ports"), "there is no send port %s", quoted(backup))
		return
	case c.flag("send_ports", name, "ordered", false):
		c.errorf(p, "remove it, or ordered", "an ordered port has no backup: what that gets would have overtaken the rest")
	}
	seen := []string{name}
	for at := backup; at != ""; at = c.text("send_ports", at, "backup") {
		if at == name {
			c.errorf(p, "remove one of them", "backups in a circle: %s", arrows(append(seen, name)))
			return
		}
		if slices.Contains(seen, at) {
			return // a circle that this port only leads into: it is told where it is
		}
		seen = append(seen, at)
	}
}

// backupAfter rejects a failover delay that has no backup to fail over to, or is zero. Zero could
// be read as "immediately" or as "never".
func (c *deploymentCheck) backupAfter(p keyPath, name string) {
	text, ok := c.lookup(p).(string)
	if !ok || c.isSuspect(p) {
		return
	}
	if c.text("send_ports", name, "backup") == "" && !c.isSuspect(keyPath{"send_ports", name, "backup"}) {
		c.errorf(p, "set backup to another send port, or remove backup_after", "requires a backup port")
	} else if d, err := time.ParseDuration(text); err == nil && d == 0 {
		c.errorf(p, "use a duration such as 1s or 10m, or remove it to wait for the destination", "must be greater than zero")
	}
}

func arrows(names []string) (text string) {
	for i, n := range names {
		if i > 0 {
			text += " -> "
		}
		text += n
	}
	return text
}

// fedInOrder refuses an ordered port that gets items without order.
func (c *deploymentCheck) fedInOrder(p keyPath, name string) {
	if !c.flag("send_ports", name, "ordered", false) {
		return
	}
	for _, location := range c.names("receive_locations") {
		at := keyPath{"receive_locations", location, "ordered"}
		if c.reaches(location, name) && !c.flag("receive_locations", location, "ordered", false) && !c.isSuspect(at) {
			c.errorf(p, "write ordered: true there, too", "items of %s come in no order", c.spot(keyPath{"receive_locations", location}))
		}
	}
}
