package bindings

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

const (
	sendPortName   = "BTS.SPName"
	inboundAddress = "BTS.InboundTransportLocation"
)

// responseFilter is a filter group that can match the responses of send ports.
type responseFilter struct {
	owner filterOwner
	group filterGroup
}

// isAboutResponses reports whether a filter group selects by send port. With BTS.Ack properties, it
// subscribes to delivery notifications instead.
func isAboutResponses(g filterGroup) bool {
	return slices.ContainsFunc(g, func(s statement) bool { return s.property == sendPortName || s.property == "BTS.SPID" }) &&
		!slices.ContainsFunc(g, func(s statement) bool { return strings.HasPrefix(s.property, "BTS.Ack") })
}

// warnOfNotifications warns on the ports whose delivery notifications a filter group selects by name.
func (c *converter) warnOfNotifications(g filterGroup) {
	for _, s := range g {
		if s.property != "BTS.AckSendPortName" || s.op != "==" {
			continue
		}
		for _, p := range c.ports {
			if strings.EqualFold(p.title, s.value) {
				p.warn("a filter subscribes to its delivery notifications, which Fairlead does not publish; set failed_to to route its failures")
			}
		}
	}
}

// isResponseAddress reports whether a statement selects responses by the address of their service.
func (c *converter) isResponseAddress(s statement) bool {
	return s.property == inboundAddress && s.op == "==" &&
		slices.ContainsFunc(c.ports, func(p *port) bool { return p.twoWay && strings.EqualFold(p.address, s.value) })
}

func (e *endpoint) skipUnlessHTTP() {
	if !e.skipped && !e.usesHTTP() {
		e.skip("two-way ports are supported only for HTTP, WCF-WebHttp and WCF-BasicHttp, and for sending to SQL")
	}
}

// routeResponses converts two-way ports to response_to, response_routes and reply_from.
func (c *converter) routeResponses() {
	soliciting := slices.DeleteFunc(slices.Clone(c.ports), func(p *port) bool { return !p.twoWay })
	for _, p := range soliciting {
		c.addResponseSteps(p)
	}
	selector := newSelector(soliciting, map[string]func(*port) string{
		sendPortName:   func(p *port) string { return p.title },
		inboundAddress: func(p *port) string { return p.address },
	})
	for _, f := range c.routing.responses {
		own, rest := selector.partitionResolved(f.group)
		sources := selector.matching(own)
		if len(sources) == 0 {
			f.owner.note("%s %s was not converted: it matches no imported solicit-response port", f.owner.title, f.group)
		}
		for _, p := range sources {
			c.subscribeToResponses(p, rest, f.owner.ports)
		}
	}
	callers := c.pairReplies(soliciting)
	for _, p := range soliciting {
		c.routeByContent(p, len(callers[p]) > 0)
		c.archiveResponses(p)
		if len(callers[p]) > 0 {
			c.addReplySteps(p, callers[p])
		}
		p.checkResponses(len(callers[p]) > 0)
	}
}

// routeByContent applies the filters that test only the content of a message to a port's responses.
//
// The export does not show which types a web service returns, so any such filter might match. Where
// a route on that chance would form cycles or conflict with a reply, it needs a certain type.
func (c *converter) routeByContent(p *port, replies bool) {
	absent := func(s statement) bool { return !c.responseMayHave(p, s) }
	dependsOnType := func(s statement) bool { return !p.response.assigns(s) }
	var omitted []string
	for _, f := range c.routing.byContent {
		if slices.ContainsFunc(f.group, absent) || !mayMatch(f.group, p.response.publishes) {
			continue
		}
		certain := len(p.response.certain) > 0 && mayMatch(f.group, p.response.certain)
		certain = certain || !slices.ContainsFunc(f.group, dependsOnType)
		for _, to := range f.owner.ports {
			if certain || !to.twoWay && !replies {
				c.subscribeToResponses(p, f.group, []*port{to})
			} else if to != p {
				omitted = appendDistinct(omitted, []string{shortened(to.title)})
			}
		}
	}
	if len(omitted) > 0 {
		p.warn("the export does not show the type of its responses; add response_routes if they match the filters of " + listed(omitted))
	}
}

func (r *responseLeg) assigns(s statement) bool { return slices.Contains(r.assigned, s.property) }

// responseMayHave reports whether a port's pipeline could set a statement's property on its responses.
func (c *converter) responseMayHave(p *port, s statement) bool {
	switch condition := c.routing.condition(s, false); {
	case condition.assigned:
		promoted := p.response.typed && len(c.schemas.promotersOf(s.property)) > 0
		return promoted || p.response.assigns(s)
	case condition.promoted != "": // its source is unknown
		return p.response.typed || p.response.replaced
	default:
		return p.response.typed && condition.class == typedMessage
	}
}

// mayMatch is false if none of the message types satisfies the filter. nil stands for any type.
func mayMatch(g filterGroup, types []string) bool {
	g = slices.DeleteFunc(slices.Clone(g), statement.hasVariable) // a variable could stand for any type
	return (&subscription{statements: g}).mayMatch(&location{publishes: types})
}

// subscribeToResponses routes the responses of p that satisfy the statements.
func (c *converter) subscribeToResponses(p *port, statements filterGroup, ports []*port) {
	if !mayMatch(statements, p.response.publishes) {
		return
	}
	if slices.ContainsFunc(statements, statement.hasVariable) {
		p.lacks("the filter %s may select its responses, but contains a variable; pass --environment, or replace the variable with its value", statements)
		return
	}
	s := &subscription{}
	for _, st := range statements {
		condition := c.routing.condition(st, false)
		available := condition.promoted == "" && c.responseMayHave(p, st)
		if !available || condition.expression == "" {
			p.lacks("only some responses went to other ports (%s), but its response steps do not set %s; add response_routes", statements, shortened(st.property))
			return
		}
		s.conditions = append(s.conditions, condition)
	}
	for _, test := range c.ownPropertyTests(p, statements) {
		for _, to := range ports {
			p.respondTo(to, s.when()+test)
		}
	}
}

// ownPropertyTests returns a suffix for each route that a filter needs. Unlike in BizTalk, a response
// inherits its request's properties, so only the types that promote them may match.
func (c *converter) ownPropertyTests(p *port, statements filterGroup) (tests []string) {
	const typesPerRoute = 10 // the length of a condition is limited
	var types []string
	restricted := false
	for _, st := range statements {
		if promoters := c.schemas.promotersOf(st.property); len(promoters) > 0 && !p.response.assigns(st) {
			types = slices.DeleteFunc(c.responseTypesFrom(p, promoters), func(t string) bool { return restricted && !slices.Contains(types, t) })
			restricted = true
		}
	}
	if !restricted {
		return []string{""}
	}
	types = slices.DeleteFunc(types, func(t string) bool { return !mayMatch(statements, []string{t}) })
	for i, t := range types {
		types[i] = quote(t)
	}
	for some := range slices.Chunk(types, typesPerRoute) {
		tests = append(tests, fmt.Sprintf(" && context[%q] in [%s]", messageType, strings.Join(some, ", ")))
	}
	return tests
}

func (s *schemaSet) promotersOf(property string) roots {
	return s.deployed.where(func(r *biztalk.Root) bool {
		return slices.ContainsFunc(r.Promotions, func(p biztalk.Promotion) bool { return propertyKey(p.Property) == property })
	})
}

// responseTypesFrom returns the final types of the responses that have one of the given types
// before or after their map.
func (c *converter) responseTypesFrom(p *port, types roots) (final []string) {
	for _, at := range p.response.maps.children {
		if m := c.portMap(at); m.target != nil && len(types.named(m.sourceType)) > 0 {
			types = types.with(m.target)
		}
	}
	for _, r := range types {
		if p.response.publishes == nil || slices.Contains(p.response.publishes, r.MessageType()) {
			final = append(final, r.MessageType())
		}
	}
	return final
}

// respondTo adds a route for responses. An empty condition matches all.
func (p *port) respondTo(to *port, when string) {
	switch {
	case to.skipped:
		p.lacks("its responses went to send port %s, which was skipped; set response_to to its replacement", shortened(to.title))
	case to.leadsTo(p, map[*port]bool{}):
		p.lacks("its responses went to send port %s, which leads back to it; send them through a queue, so that response_to forms no cycle", shortened(to.title))
	case to.ordered, to.backup() != nil, len(to.maps) > 0 && !p.response.typed:
		p.lacks("its responses went to send port %s, which is ordered or has a backup or a map; add it to response_to and check its steps", shortened(to.title))
	default:
		for _, to := range append([]*port{to}, to.archives...) {
			p.addResponseRoute(to, when)
		}
	}
}

func (p *port) addResponseRoute(to *port, when string) {
	route := p.responseRoute(when)
	if route == nil {
		route = &routeEntry{when: when}
		p.response.routes = append(p.response.routes, route)
	}
	if !slices.Contains(route.to, to) {
		route.to = append(route.to, to)
	}
	if !slices.Contains(p.responseTo, to) {
		p.responseTo = append(p.responseTo, to)
	}
	to.subscribed = true
	to.namelessSource = true
	to.getsParts = to.getsParts || p.response.splits
	p.note("set keep: cluster on the locations that feed it, so that responses survive the loss of a node")
}

// responseRoute returns the route with the given condition, or nil.
func (p *port) responseRoute(when string) *routeEntry {
	for _, r := range p.response.routes {
		if r.when == when {
			return r
		}
	}
	return nil
}

// leadsTo reports whether a message for p can cause one for target. p may be nil.
func (p *port) leadsTo(target *port, seen map[*port]bool) bool {
	if p == nil || seen[p] {
		return false
	}
	seen[p] = true
	leads := func(next *port) bool { return next.leadsTo(target, seen) }
	return p == target || leads(p.failedTo) || slices.ContainsFunc(p.responseTo, leads)
}

// archiveResponses adds each archive to the existing routes, so that a response without a
// subscriber is still suspended.
func (c *converter) archiveResponses(p *port) {
	for _, a := range p.response.archiveTo {
		if len(p.response.routes) == 0 {
			p.lacks("its pipeline archived responses that no port gets; add an archive port to response_to")
			return
		}
		ofRequests := p.archives
		archive := c.addArchive(&p.endpoint, a)
		p.archives = ofRequests
		for _, r := range p.response.routes {
			p.addResponseRoute(archive, r.when)
		}
		later := p.response.steps[min(len(a.steps), len(p.response.steps)):]
		changed := slices.ContainsFunc(later, func(s *section) bool { return !slices.Contains(readOnlySteps, fmt.Sprint(s.value("step"))) })
		switch {
		case changed && a.orHistory:
			p.warn("port " + archive.name + " archives responses after their pipeline and maps, instead of before")
		case changed:
			p.block(causeComponent.of(cmp.Or(a.class, "archive of responses")), p.at,
				"responses can be archived only after their pipeline and maps; accept that with or_history: true in %s", ComponentsFile)
		}
	}
}

// checkResponses reports where a port's responses would be handled differently.
func (p *port) checkResponses(replies bool) {
	if p.backup() != nil {
		p.lacks("the responses of its backup are not routed; set response_to on the backup, or remove the backup")
	}
	switch hasFaults := p.soapVersion() != "" || p.sql != nil; {
	case !replies && len(p.responseTo) == 0:
		// BizTalk suspends a response that has no subscriber, so a working application had one.
		p.lacks("no imported port subscribes to its responses, so they would be discarded; import the subscriber too, or set response_to")
		p.response.steps = nil // they are invalid without a destination
	case !replies && hasFaults && !p.props.off("PropagateFaultMessage"):
		p.warn("a fault fails the request, instead of being routed as a response")
	}
}

// pairReplies sets reply_from on the two-way locations, and returns them by the port that they name.
func (c *converter) pairReplies(soliciting []*port) map[*port][]*location {
	byName, callers := map[string]*port{}, map[*port][]*location{}
	for _, p := range soliciting {
		byName[p.name] = p
	}
	answering := c.collect(func(s *subscription) (names []string) {
		for _, p := range s.routed() {
			if p.twoWay {
				names = append(names, p.name)
			}
		}
		return names
	})
	for _, l := range c.locations {
		if !l.twoWay {
			continue
		}
		switch names := answering(l); {
		case len(names) == 0:
			l.lacks("its callers wait for a reply, but no imported solicit-response port gets its requests; set reply_from")
		case len(names) > 1:
			l.lacks("several solicit-response ports may get its requests (%s), but reply_from takes one; choose one", listed(names))
		case l.splits:
			l.lacks("its pipeline splits requests, so there would be several replies; remove that step and set reply_from")
		default:
			p := byName[names[0]]
			l.replyFrom = p.name
			callers[p] = append(callers[p], l)
			l.note("the service's errors and faults reach callers unchanged")
		}
	}
	return callers
}

// checkResponseTargets marks the ports whose responses go to an incomplete port.
func (c *converter) checkResponseTargets() {
	for _, p := range c.ports {
		for _, to := range p.responseTo {
			if len(to.gaps) > 0 {
				p.dependsOnIncomplete("its responses go to incomplete send port %s", shortened(to.title))
			}
		}
	}
}

func (p *port) writeResponseTo() {
	p.section.add("response_steps", p.response.steps, "")
	var conditional []*section
	for _, r := range p.response.routes {
		names := make([]string, len(r.to))
		for i, to := range r.to {
			names[i] = to.name
		}
		if r.when == "" {
			p.section.add("response_to", names, "")
		} else {
			conditional = append(conditional, mapping("when", r.when, "to", names))
		}
	}
	p.section.add("response_routes", conditional, "")
}
