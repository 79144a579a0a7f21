package bindings

import (
	"iter"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/route"
)

// A class is a set of locations whose messages have some kind of property. The locations of an
// adapter are a class too; see adapterClass.
type class string

const (
	anyLocation  class = ""
	typedMessage class = "typed" // the pipeline sets a message type and promotes properties
	ediMessage   class = "edi"
	anyOperation class = "operation" // the adapter promotes BTS.Operation
	noLocation   class = "none"      // only orchestrations and send ports publish such messages
)

// adapterClass returns the class of an adapter, such as WCF for WCF-BasicHttp.
func adapterClass(adapter string) class {
	family, _, _ := strings.Cut(strings.ToUpper(adapter), "-")
	return class("adapter " + family)
}

func assignedClass(property string) class { return class("assigned " + property) }

func operationClass(name string) class { return class("operation " + strings.ToLower(name)) }

// readOperations finds the values that a WCF-WebHttp location promotes as BTS.Operation.
func (l *location) readOperations() {
	if !l.uses(webHTTP) {
		return
	}
	root, err := l.x.reader.parse([]byte(l.props.text("HttpMethodAndUrl")), 1)
	if err != nil { // a plain method has no name, and webOperations reports invalid XML
		return
	}
	l.operationClasses = []class{anyOperation}
	for _, o := range root.all("Operation") {
		l.operationClasses = append(l.operationClasses, operationClass(o.attribute("Name")))
	}
}

func (l *location) classes() []class {
	all := append([]class{anyLocation, adapterClass(l.adapter)}, l.operationClasses...)
	if l.pipeline.setsType() {
		all = append(all, typedMessage)
	}
	all = append(all, l.pipeline.assigned...)
	if l.pipeline.parsesEDI() {
		all = append(all, ediMessage)
	}
	return all
}

// subscription is one filter group of a send port or send port group.
type subscription struct {
	to []*port // may include skipped ports
	// locations lists the locations that the filter selects. If it is nil, the filter applies to
	// all locations of the class. Keeping those apart avoids work for each pair of location and port.
	locations  []*location
	class      class
	conditions []condition
	statements filterGroup // those of the conditions, unless they contain a variable
	// unconverted means that the subscription gets no route. It still disables its locations.
	unconverted bool
}

// when returns the conditions as one expression.
func (s *subscription) when() string {
	parts := make([]string, len(s.conditions))
	for i, c := range s.conditions {
		parts[i] = c.expression
	}
	return strings.Join(parts, " && ")
}

// routed returns the ports that the subscription's routes name.
func (s *subscription) routed() (ports []*port) {
	for _, p := range s.to {
		if !s.unconverted && !p.skipped {
			ports = append(append(ports, p), p.archives...)
		}
	}
	return ports
}

// routing is the state of the conversion of filters.
type routing struct {
	locations     []*location
	selector      *selector[*location]
	byOperation   *selector[*location] // the outputs of orchestrations
	skipped       *selector[*location] // the locations that are not in the deployment
	subscriptions []*subscription
	byClass       map[class][]*subscription
	populated     map[class]bool // classes that have a location
	nameless      map[class]bool // classes with a location whose items have no file names
	failures      []failureFilter
	responses     []responseFilter
	byContent     []responseFilter // those that test only the type or promoted properties
	promoted      promotedNames
	routes        []*routeEntry
}

// filterOwner is a send port or send port group.
type filterOwner struct {
	ports []*port
	at    *element
	// title describes the filter in notes on the ports.
	title string
}

// lacks marks the owner's ports as incomplete.
func (o filterOwner) lacks(format string, args ...any) {
	for _, p := range o.ports {
		p.block(causeFilter.of(p.title), o.position(p), format, args...)
	}
}

func (o filterOwner) note(format string, args ...any) {
	for _, p := range o.ports {
		if !p.skipped {
			p.noteAt(o.position(p), format, args...)
		}
	}
}

// position avoids a group's line, because the group may be in another file than the port.
func (o filterOwner) position(p *port) *element {
	if o.at == p.filter {
		return o.at
	}
	return p.at
}

// subscribe reads all filters, including those of skipped ports.
func (c *converter) subscribe() {
	r := &c.routing
	r.selector = newSelector(slices.DeleteFunc(slices.Clone(c.locations), (*location).isProgramOutput), locationProperties("BTS"))
	r.locations = c.locations
	r.skipped = newSelector(slices.DeleteFunc(slices.Clone(c.x.locations), func(l *location) bool { return !l.skipped }), locationProperties("BTS"))
	outputs := slices.DeleteFunc(slices.Clone(c.locations), func(l *location) bool { return l.soleOperation == "" })
	r.byOperation = newSelector(outputs, map[string]func(*location) string{operationProperty: func(l *location) string { return l.soleOperation }})
	r.byClass, r.populated, r.nameless = map[class][]*subscription{}, map[class]bool{}, map[class]bool{}
	for _, l := range c.locations {
		for _, k := range l.classes() {
			r.populated[k], r.nameless[k] = true, r.nameless[k] || !l.hasFileNames()
		}
	}
	byTitle := map[string][]*port{}
	for _, p := range c.x.ports {
		byTitle[p.title] = append(byTitle[p.title], p)
		c.subscribeOwner(filterOwner{[]*port{p}, p.filter, "filter"})
	}
	for _, g := range c.x.groups {
		owner := filterOwner{at: g.filter, title: "send port group " + shortened(g.title) + ": filter"}
		for _, title := range g.ports {
			if byTitle[title] == nil {
				missing := &port{endpoint: endpoint{x: c.x, file: g.file, at: g.filter, of: "send port " + shortened(title), title: title}}
				missing.skip("it belongs to send port group " + shortened(g.title) + ", but is not in the export; import all related files together")
				byTitle[title] = []*port{missing}
				c.x.ports = append(c.x.ports, missing)
			}
			owner.ports = append(owner.ports, byTitle[title]...)
		}
		c.subscribeOwner(owner)
	}
}

func (c *converter) subscribeOwner(o filterOwner) {
	groups, err := c.x.reader.readFilter(o.at)
	if err != nil {
		o.lacks("%s cannot be parsed: %v", o.title, err)
		c.routing.add(&subscription{to: o.ports, unconverted: true})
	}
	for _, g := range groups {
		if slices.ContainsFunc(g, isAboutFailure) {
			c.routing.failures = append(c.routing.failures, failureFilter{o, g})
			continue
		}
		if isAboutResponses(g) {
			c.routing.responses = append(c.routing.responses, responseFilter{o, g})
			continue
		}
		c.warnOfNotifications(g)
		testsOperation := slices.ContainsFunc(g, func(s statement) bool { return s.property == operationProperty })
		fromProgram := testsOperation && c.routing.subscribeGroup(o, g, c.routing.byOperation, false)
		// Messages of an EDI type can also arrive as XML, or come out of a map.
		asEDI := slices.ContainsFunc(g, isEDIType) && c.routing.subscribeGroup(o, g, c.routing.selector, true)
		fromSkipped := c.routing.subscribeToSkipped(o, g)
		if asXML := c.routing.subscribeGroup(o, g, c.routing.selector, false); asXML || asEDI || fromProgram || fromSkipped {
			continue
		}
		if slices.ContainsFunc(g, c.isResponseAddress) {
			c.routing.responses = append(c.routing.responses, responseFilter{o, g})
		} else {
			o.note("%s %s was not converted: it matches no imported location; import all related files together", o.title, g)
		}
	}
}

// subscribeToSkipped adds the ports to the flows of the skipped locations that a filter group selects, and
// reports whether there are any. They get no route, but their blockers count.
func (r *routing) subscribeToSkipped(o filterOwner, g filterGroup) bool {
	own, rest := r.skipped.partition(g)
	if len(own) == 0 {
		return false
	}
	s := &subscription{to: o.ports, locations: r.skipped.matching(own), statements: rest, unconverted: true}
	for _, l := range s.locations {
		l.subscriptions = append(l.subscriptions, s)
		for _, p := range s.to {
			p.subscribed = true
		}
	}
	return len(s.locations) > 0
}

// subscribeGroup translates a filter group, and reports whether it applies to any location. If one
// statement cannot be translated, the group gets no route, because dropping the statement would
// match more messages.
func (r *routing) subscribeGroup(o filterOwner, g filterGroup, from *selector[*location], asEDI bool) bool {
	s := &subscription{to: o.ports}
	own, rest := from.partition(g)
	problem := ""
	if slices.ContainsFunc(g, statement.hasVariable) {
		// The variable could stand for any port's name.
		own, problem = nil, "it contains a variable; replace the variable with its value"
	} else {
		s.statements = rest
	}
	for _, st := range rest {
		c := r.condition(st, asEDI)
		if c.expression == "" {
			problem = shortened(st.property) + " " + st.op + " is not supported; run fairlead test route to see what a condition can use"
		}
		s.conditions = append(s.conditions, c)
	}
	if len(rest) == len(g) && !slices.ContainsFunc(s.conditions, func(c condition) bool { return !c.fromPipeline() }) {
		r.byContent = append(r.byContent, responseFilter{o, g})
	}
	const locationTest = 100 // bytes that a route adds to name its location
	if len(s.when())+locationTest > route.MaxExpression {
		problem = "it is too long"
	}
	s.unconverted = problem != "" || slices.Contains(g, hasMissingType)
	checkReplaced(o, s, from, own)
	checkRenamed(s, from, own)
	if !r.scope(s, from, own) {
		return false
	}
	if problem != "" {
		o.lacks("%s %s was not converted: %s", o.title, g, problem)
	}
	for _, c := range s.conditions {
		if c.note != "" {
			o.note("%s", c.note)
		}
	}
	r.add(s)
	return true
}

// scope sets the locations that a subscription applies to, and reports whether there are any.
func (r *routing) scope(s *subscription, from *selector[*location], selecting filterGroup) bool {
	for _, c := range s.conditions {
		if !r.populated[c.class] {
			return false
		}
		if s.class == anyLocation {
			s.class = c.class
		}
	}
	severalClasses := slices.ContainsFunc(s.conditions, func(c condition) bool { return c.class != anyLocation && c.class != s.class })
	switch {
	case len(selecting) > 0:
		s.locations = from.matching(selecting)
	case severalClasses:
		s.locations = slices.Clone(r.locations)
	default:
		return r.populated[s.class]
	}
	s.locations = slices.DeleteFunc(s.locations, func(l *location) bool {
		classes := l.classes()
		return slices.ContainsFunc(s.conditions, func(c condition) bool { return !slices.Contains(classes, c.class) })
	})
	return len(s.locations) > 0
}

func (r *routing) add(s *subscription) {
	r.subscriptions = append(r.subscriptions, s)
	nameless := false
	if s.locations == nil {
		r.byClass[s.class] = append(r.byClass[s.class], s)
		nameless = r.nameless[s.class]
	}
	for _, l := range s.locations {
		l.subscriptions = append(l.subscriptions, s)
		nameless = nameless || !l.hasFileNames()
	}
	for _, p := range s.to {
		p.subscribed, p.namelessSource = true, p.namelessSource || nameless
	}
}

// maxListed is the number of names that a note lists.
const maxListed = 8

// collect returns a function that lists the distinct values that pick finds in the subscriptions
// that may match a location's messages. It stops after maxListed+1 values.
func (c *converter) collect(pick func(*subscription) []string) func(*location) []string {
	picked := map[*subscription][]string{}
	gather := func(subscriptions iter.Seq[*subscription]) (found []string) {
		for s := range subscriptions {
			if _, ok := picked[s]; !ok {
				picked[s] = pick(s)
			}
			found = appendDistinct(found, picked[s])
		}
		return found
	}
	byClass := map[class][]string{}
	for k, subscriptions := range c.routing.byClass {
		byClass[k] = gather(slices.Values(subscriptions))
	}
	return func(l *location) []string {
		if l.publishes != nil {
			return gather(c.subscriptionsOf(l))
		}
		found := gather(slices.Values(l.subscriptions))
		for _, k := range l.classes() {
			found = appendDistinct(found, byClass[k])
		}
		return found
	}
}

// subscribers is like collect, for the BizTalk names of the subscribing ports that match.
func (c *converter) subscribers(match func(*subscription, *port) bool) func(*location) []string {
	return c.collect(func(s *subscription) (titles []string) {
		for _, p := range s.to {
			if match(s, p) {
				titles = append(titles, shortened(p.title))
			}
		}
		return titles
	})
}

func (c *converter) routedPorts() func(*location) []string {
	return c.subscribers(func(s *subscription, p *port) bool { return !s.unconverted && !p.skipped })
}

func appendDistinct(list, more []string) []string {
	for _, text := range more {
		if len(list) > maxListed {
			break
		}
		if !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return list
}

// listed formats the result of collect.
func listed(list []string) string {
	if len(list) > maxListed {
		return strings.Join(list[:maxListed], ", ") + " and others"
	}
	return strings.Join(list, ", ")
}
