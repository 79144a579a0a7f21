package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/schedule"
	"github.com/fairlead-io/fairlead/runtime/route"
)

// routing validates the routes, and checks that every location has a destination.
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
			c.add(Error, p.with("to"), true, "names no send port, and there are no routes", "list the send ports that get every item, or add routes")
		}
	}
}

// writtenRoute holds the well-typed fields of a route in the file.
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
		c.errorf(p, "see https://cel.dev for the syntax, and try routes with fairlead test route", "%s", wrongExpression(err))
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
		return fmt.Sprintf("is not a valid expression: %v", e)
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
			c.errorf(at, "remove one of them", "send port %s is listed twice", quoted(port))
		case !c.has("send_ports", port) && !c.isSuspect(at) && !c.isSuspect(keyPath{"send_ports"}):
			c.errorf(at, c.suggestion(port, ports, "send ports", "add it under send_ports"), "there is no send port %s", quoted(port))
		}
	}
}

// reach returns the sorted, distinct ports that a location sends to, excluding backups.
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

// reachedByAll returns the ports of routes that are not limited to one location.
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

// order validates a location's ordering settings, and rejects settings that would break the order.
func (c *deploymentCheck) order(name string) {
	p := keyPath{"receive_locations", name}
	l := c.section("receive_locations", name)
	ordered := c.flag("receive_locations", name, "ordered", false)
	key, keyed := l["order_by"].(string)
	if keyed && !c.isSuspect(p.with("order_by")) {
		if _, err := route.CompileKey(key); err != nil {
			c.errorf(p.with("order_by"), `use an expression that returns a string, such as context["ftp.directory"]`, "%s", wrongExpression(err))
		}
	}
	holdsRecords := batchesRecords(c.root.descend(p))
	holds := l["on_failure"] == FailureHolds || ordered && slices.ContainsFunc(c.reach(name), c.holdsOnFailure)
	if holds && (ordered || holdsRecords) && l["delivery"] == AtLeastOnce {
		c.errorf(p.with("delivery"), c.orUnordered(name, "use exactly-once, or set on_failure: suspend"), "cannot be combined with on_failure: hold, which needs a record of each item")
	}
	if !ordered {
		needOrder := []string{"order_by"}
		if !holdsRecords {
			needOrder = append(needOrder, "on_failure")
		}
		for _, k := range needOrder {
			if _, ok := l[k]; ok && !c.isSuspect(p.with(k)) && !c.isSuspect(p.with("ordered")) {
				c.errorf(p.with(k), "set ordered: true, or remove it", "has no effect: the location is not ordered")
			}
		}
		return
	}
	if n, ok := number64(c.lookup(p.with("max_in_flight"))); ok && n > 1 && !keyed {
		c.errorf(p.with("max_in_flight"), c.orUnordered(name, "remove it, or set order_by"), "is %d, but an ordered location delivers one item at a time", n)
	}
	for _, port := range c.reach(name) {
		if backup := c.text("send_ports", port, "backup"); backup != "" {
			c.errorf(p.with("ordered"), c.orUnordered(name, "remove one of the two"), "cannot be combined with %s, because messages sent to a backup port lose their order", c.formatPosition(keyPath{"send_ports", port, "backup"}))
		}
	}
}

// number64 returns a file's value as an integer, if it is one.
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
	const remedy = "use an IANA time zone, such as Europe/Paris or UTC"
	if errors.Is(err, schedule.ErrLocal) {
		c.errorf(p.with("timezone"), remedy, "%s %s", quoted(zone), err)
	} else {
		c.errorf(p.with("timezone"), remedy, "unknown time zone %s", quoted(zone))
	}
	return ""
}

// times validates the window, cron expression and time zone of one section.
func (c *deploymentCheck) times(p keyPath) {
	section, _ := c.lookup(p).(map[string]any)
	zone := c.timezone(p, section)
	window, hours := section["window"].(string)
	var open *schedule.Window
	if hours && !c.isSuspect(p.with("window")) {
		var err error
		if open, err = schedule.ParseWindow(window, zone); err != nil {
			c.errorf(p.with("window"), "use a form such as 06:00-22:00 or Mon-Fri 06:00-22:00, Sat 08:00-12:00", "%v", err)
		}
	}
	cron, jobs := section["cron"].(string)
	if jobs && !c.isSuspect(p.with("cron")) {
		if polls, err := schedule.ParseCron(cron, zone); err != nil {
			c.errorf(p.with("cron"), "use five fields (minute, hour, day, month, weekday), such as 30 6 * * 1-5", "%s %v", quoted(cron), err)
		} else if open != nil && !polls.EverWithin(open) {
			c.errorf(p.with("cron"), "choose a time within the window, or remove the window", "%s is always outside the window %s, so the source would never be polled", quoted(cron), quoted(window))
		}
		if _, both := section["every"]; both {
			c.errorf(p.with("every"), "remove one of them", "cannot be combined with cron")
		}
	}
	c.holidays(p)
	usesZone := hours || jobs || section["holidays"] != nil
	if _, ok := section["timezone"]; ok && !usesZone && !c.isSuspect(p.with("timezone")) {
		c.warnf(p.with("timezone"), "remove it", "has no effect without window or cron")
	}
}

// port checks a send port's own settings.
func (c *deploymentCheck) port(name string) {
	p := keyPath{"send_ports", name}
	c.times(p)
	if rate, ok := c.section("send_ports", name)["rate"].(string); ok && !c.isSuspect(p.with("rate")) {
		if _, err := parseRate(rate); err != nil {
			c.errorf(p.with("rate"), "use a form such as 50/s, 600/m or 10/h", "%v", err)
		}
	}
	if n, ok := number64(c.lookup(p.with("max_in_flight"))); ok && n > 1 && c.flag("send_ports", name, "ordered", false) {
		c.errorf(p.with("max_in_flight"), "remove it", "is %d, but an ordered port sends one message at a time", n)
	}
	c.backup(p.with("backup"), name)
	c.backupAfter(p.with("backup_after"), name)
	c.claimCheck(p.with("claim_check"), name)
	c.portSteps(name)
	c.registryAtPort(name)
	c.failedTo("send_ports", name)
	c.responses(name)
	c.fedInOrder(p.with("ordered"), name)
	if c.holdsOnFailure(name) && !c.flag("send_ports", name, "ordered", false) {
		c.errorf(p.with("on_failure"), "set ordered: true, or remove it", "has no effect: the port is not ordered")
	}
}

// backup rejects a backup port that does not exist or forms a cycle.
func (c *deploymentCheck) backup(p keyPath, name string) {
	backup := c.text("send_ports", name, "backup")
	switch {
	case backup == "" || c.isSuspect(p):
		return
	case !c.has("send_ports", backup):
		c.errorf(p, c.suggestion(backup, c.names("send_ports"), "send ports", "add it under send_ports"), "there is no send port %s", quoted(backup))
		return
	case c.flag("send_ports", name, "ordered", false):
		c.errorf(p, "remove backup or ordered", "an ordered port cannot have a backup, because messages sent there would overtake the others")
	}
	seen := []string{name}
	for at := backup; at != ""; at = c.text("send_ports", at, "backup") {
		if at == name {
			c.errorf(p, "remove one of them", "backup ports form a cycle: %s", arrows(append(seen, name)))
			return
		}
		if slices.Contains(seen, at) {
			return // the cycle is reported at the ports that are part of it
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

// fedInOrder rejects an ordered port that gets items from an unordered location.
func (c *deploymentCheck) fedInOrder(p keyPath, name string) {
	if !c.flag("send_ports", name, "ordered", false) {
		return
	}
	for _, location := range c.names("receive_locations") {
		at := keyPath{"receive_locations", location, "ordered"}
		sends := c.reaches(location, name) || c.text("receive_locations", location, "failed_to") == name
		if sends && !c.holdsClaims(location) && !c.flag("receive_locations", location, "ordered", false) && !c.isSuspect(at) {
			c.errorf(p, "set ordered: true on that location", "the port gets items from %s, which is not ordered", c.formatPosition(keyPath{"receive_locations", location}))
		}
	}
}

func (c *deploymentCheck) holdsOnFailure(port string) bool {
	return c.text("send_ports", port, "on_failure") == FailureHolds
}
