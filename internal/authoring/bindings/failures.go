package bindings

import (
	"slices"
	"strings"
)

// failureFilter is a filter group that subscribes to failed messages.
type failureFilter struct {
	owner filterOwner
	group filterGroup
}

func isAboutFailure(s statement) bool { return strings.HasPrefix(s.property, "ErrorReport.") }

// matchesEveryFailure reports whether a statement is true for all failed messages.
func matchesEveryFailure(s statement) bool {
	if s.op == "exists" {
		return slices.Contains([]string{"ErrorType", "FailureCode", "FailureCategory", "ProcessingServer"}, strings.TrimPrefix(s.property, "ErrorReport."))
	}
	return s.property == "ErrorReport.ErrorType" && s.op == "==" && strings.EqualFold(s.value, "FailedMessage")
}

// failureTargets holds the subscribers to an endpoint's failures, as far as they matter for failed_to.
type failureTargets struct {
	ports []*port // at most three, which still shows a conflict if one is the endpoint itself
	// conditional is a filter that matches only some of the failures.
	conditional filterGroup
	// discarded means that a NULL port got some of the failures. Suspending those starves no recipient.
	discarded bool
}

func (t *failureTargets) add(ports []*port, conditional filterGroup) {
	if conditional != nil && !slices.ContainsFunc(ports, func(p *port) bool { return !p.uses("NULL", "NULLADAPTER", "NOPE") || len(p.archives) > 0 }) {
		t.discarded = true
		return
	}
	if t.conditional == nil {
		t.conditional = conditional
	}
	for _, p := range ports {
		if len(t.ports) < 3 && !slices.Contains(t.ports, p) {
			t.ports = append(t.ports, p)
		}
	}
}

// failureRouting finds the subscribers to each endpoint's failures.
type failureRouting struct {
	locations *selector[*location]
	ports     *selector[*port]
	targets   map[*endpoint]*failureTargets
	common    failureTargets // subscribers to the failures of all endpoints
}

// routeFailures converts failed message routing to failed_to.
func (c *converter) routeFailures() {
	locations := slices.DeleteFunc(slices.Clone(c.locations), func(l *location) bool { return !l.routesFailures })
	ports := slices.DeleteFunc(slices.Clone(c.ports), func(p *port) bool { return !p.routesFailures })
	r := &failureRouting{
		targets:   map[*endpoint]*failureTargets{},
		locations: newSelector(locations, locationProperties("ErrorReport")),
		ports: newSelector(ports, map[string]func(*port) string{
			"ErrorReport.SendPortName":              func(p *port) string { return p.title },
			"ErrorReport.OutboundTransportLocation": func(p *port) string { return p.address },
		}),
	}
	for _, f := range c.routing.failures {
		if !r.subscribe(f) {
			f.owner.note("%s %s was not converted: it matches no imported endpoint that routes failed messages", f.owner.title, f.group)
			continue
		}
		for _, p := range f.owner.ports {
			p.subscribed, p.getsFailures = true, true
		}
	}
	for _, l := range locations {
		l.setFailedTo(r.of(&l.endpoint), false)
	}
	for _, p := range ports {
		p.setFailedTo(r.of(&p.endpoint), p.getsFailures)
	}
}

// subscribe reports whether the filter matches the failures of any endpoint.
func (r *failureRouting) subscribe(f failureFilter) bool {
	inbound, rest := r.locations.partitionResolved(f.group)
	outbound, rest := r.ports.partitionResolved(rest)
	var conditional filterGroup
	if len(slices.DeleteFunc(rest, matchesEveryFailure)) > 0 {
		conditional = f.group
	}
	var sources []*endpoint
	// BizTalk promotes only the properties of the side on which the message failed.
	switch {
	case len(inbound) == 0 && len(outbound) == 0:
		r.common.add(f.owner.ports, conditional)
		return len(r.locations.all)+len(r.ports.all) > 0
	case len(outbound) == 0:
		for _, l := range r.locations.matching(inbound) {
			sources = append(sources, &l.endpoint)
		}
	case len(inbound) == 0:
		for _, p := range r.ports.matching(outbound) {
			sources = append(sources, &p.endpoint)
		}
	}
	for _, e := range sources {
		r.of(e).add(f.owner.ports, conditional)
	}
	return len(sources) > 0
}

func (r *failureRouting) of(e *endpoint) *failureTargets {
	if r.targets[e] == nil {
		r.targets[e] = &failureTargets{}
	}
	t := r.targets[e]
	t.add(r.common.ports, r.common.conditional)
	t.discarded = t.discarded || r.common.discarded
	return t
}

// setFailedTo sets failed_to if one port got all of the endpoint's failures.
func (e *endpoint) setFailedTo(t *failureTargets, getsFailures bool) {
	var titles []string
	others := slices.DeleteFunc(t.ports, func(p *port) bool { return &p.endpoint == e })
	for _, p := range others {
		titles = append(titles, shortened(p.title))
	}
	handler := slices.IndexFunc(others, func(p *port) bool { return p.feeds != nil })
	switch {
	case handler >= 0 && (t.conditional != nil || len(others) > 1):
		o := others[handler].feeds
		e.block(o.cause(), e.at, "orchestration %s subscribes to some of its failed messages; set failed_to to %s, and let the program select them", o.title(), others[handler].name)
	case len(others) == 0 && t.discarded:
		e.warn("BizTalk discarded some failed messages through a NULL port, but here all are suspended; add a route or a filter step for those that you expect")
	case len(others) == 0:
		e.note("routed failed messages, but no other send port in the export subscribes to them, so they are suspended; set failed_to to route them")
	case t.conditional != nil:
		e.lacks("only some failed messages went to send port %s (%s), but failed_to applies to all failures; set it if that is acceptable", listed(titles), t.conditional)
	case len(others) > 1:
		e.lacks("failed messages went to several send ports (%s), but failed_to takes one; choose one", listed(titles))
	case others[0].skipped:
		e.lacks("failed messages went to send port %s, which was skipped; set failed_to to its replacement", titles[0])
	case getsFailures:
		e.lacks("it gets failed messages, and its own failures went to send port %s; set failed_to if that forms no cycle", titles[0])
	default:
		e.failedTo = others[0]
		e.failedTo.note("gets failed messages; the error is in the fairlead.error.* properties instead of ErrorReport.*")
	}
}
