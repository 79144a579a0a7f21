package bindings

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// route is a route converted from a filter.
type route struct {
	location string // the source location; empty matches any
	when     string
	to       []string
}

// routes converts all subscriptions to routes, and adds a note for each that cannot be converted.
func (c *converter) routes() {
	for _, p := range c.x.ports {
		if c.included(p) {
			c.subscription(p.file, p.filter, p.of, []string{p.name})
		}
	}
	for _, g := range c.x.groups {
		var to []string
		for _, p := range c.x.ports {
			if slices.Contains(g.ports, p.title) && c.included(p) {
				to = append(to, p.name)
			}
		}
		if len(to) > 0 {
			c.subscription(g.file, g.filter, "send port group "+shortened(g.title), to)
		}
	}
}

func (c *converter) subscription(file string, filter *element, of string, to []string) {
	root, err := c.x.reader.embedded(filter)
	if err != nil {
		c.x.note(file, filter, of, "cannot parse filter: %v", err)
		return
	}
	if root == nil {
		return
	}
	if len(filter.all("Group")) > 0 { // the groups have no wrapper element
		root = filter
	}
	for _, group := range root.all("Group") {
		locations, conditions, missing := c.conditions(group)
		switch {
		case missing != "":
			c.x.note(file, filter, of, "filter %s was not converted: %s", statements(group), missing)
		case locations == nil:
			c.addRoute(route{when: strings.Join(conditions, " && "), to: to})
		case len(locations) == 0:
			c.x.note(file, filter, of, "filter %s was not converted: it matches no imported location; import all related files together", statements(group))
		}
		for _, l := range locations {
			when := append([]string{"location == " + strconv.Quote(l)}, conditions...)
			c.addRoute(route{location: l, when: strings.Join(when, " && "), to: to})
		}
	}
}

func (c *converter) addRoute(r route) {
	for i := range c.routeList {
		if c.routeList[i].when == r.when {
			for _, port := range r.to {
				if !slices.Contains(c.routeList[i].to, port) {
					c.routeList[i].to = append(c.routeList[i].to, port)
				}
			}
			return
		}
	}
	r.to = slices.Clone(r.to)
	c.routeList = append(c.routeList, r)
}

var operators = []string{"==", "<", "<=", ">", ">=", "!=", "exists"}

func operator(s *element) string {
	if n := wholeNumber(s.attribute("Operator"), len(operators)); n < len(operators) {
		return operators[n]
	}
	return "?"
}

// statements formats a filter group for display.
func statements(group *element) string {
	parts := make([]string, 0, len(group.children))
	for _, s := range group.all("Statement") {
		parts = append(parts, strings.TrimSpace(fmt.Sprintf("%s %s %s", s.attribute("Property"), operator(s), s.attribute("Value"))))
	}
	return shortened(strings.Join(parts, " && "))
}

// conditions translates a filter group, which is a conjunction of statements. locations lists
// the locations that it matches, or is nil for any. If one statement cannot be translated, the
// whole group is rejected, because dropping the statement would match more messages.
func (c *converter) conditions(group *element) (locations, conditions []string, missing string) {
	for _, s := range group.all("Statement") {
		property, op, value := s.attribute("Property"), operator(s), s.attribute("Value")
		if chosen, ok := c.matchingLocations(property, op, value); ok {
			if locations == nil {
				locations = chosen
			} else {
				locations = slices.DeleteFunc(locations, func(l string) bool { return !slices.Contains(chosen, l) })
			}
			continue
		}
		condition := condition(property, op, value)
		if condition == "" {
			return nil, nil, fmt.Sprintf("%s %s is not supported; run fairlead route test to see what a condition can use", shortened(property), op)
		}
		conditions = append(conditions, condition)
	}
	return locations, conditions, ""
}

// matchingLocations returns the locations that a statement selects. ok is false if the statement
// is not about locations.
func (c *converter) matchingLocations(property, op, value string) (names []string, ok bool) {
	if op != "==" && op != "!=" && op != "exists" {
		return nil, false
	}
	var of func(*location) string
	switch property {
	case "BTS.ReceivePortName":
		of = func(l *location) string { return l.receivePort }
	case "BTS.InboundTransportLocation":
		of = func(l *location) string { return l.address }
	case "BTS.InboundTransportType":
		of = func(l *location) string { return l.adapter }
	default:
		return nil, false
	}
	names = []string{}
	for _, l := range c.x.locations {
		if _, served := c.receivers()[strings.ToUpper(l.adapter)]; served && (op == "exists" || strings.EqualFold(of(l), value) == (op == "==")) {
			names = append(names, l.name)
		}
	}
	return names, true
}

// contextProperties maps BizTalk context properties to their Fairlead equivalents.
var contextProperties = map[string][]string{
	"FILE.ReceivedFileName": {"file.name", "smb.name"},
	"FTP.ReceivedFileName":  {"ftp.name"},
	"SFTP.ReceivedFileName": {"sftp.name"},
	"POP3.Subject":          {"mail.subject"},
	"POP3.From":             {"mail.from"},
	"POP3.To":               {"mail.to"},
}

// condition translates a statement about a message property. It returns "" if there is no
// equivalent.
func condition(property, op, value string) string {
	if strings.HasSuffix(property, ".ReceivedFileName") { // BizTalk's value includes the directory
		value = value[strings.LastIndexAny(value, `/\`)+1:]
	}
	parts := []string{}
	for _, name := range contextProperties[property] {
		name = strconv.Quote(name)
		switch op {
		case "==", "!=":
			parts = append(parts, fmt.Sprintf("context[%s] %s %s", name, op, strconv.Quote(value)))
		case "exists":
			parts = append(parts, name+" in context")
		}
	}
	if len(parts) < 2 {
		return strings.Join(parts, "")
	}
	return "(" + strings.Join(parts, " || ") + ")"
}
