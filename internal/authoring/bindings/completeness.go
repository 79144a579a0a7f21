package bindings

import (
	"fmt"
	"slices"
)

// Endpoint is the outcome of the import for one receive location or send port.
type Endpoint struct {
	File string `json:"file"`
	Line int    `json:"line"`
	// Of names the endpoint as in a [Note].
	Of string `json:"of"`
	// Name is its name in the deployment, or "" if it was skipped.
	Name string `json:"name,omitempty"`
	// Lacks lists why the endpoint would not behave as it did in BizTalk. It is empty for a
	// complete endpoint.
	Lacks []string `json:"lacks,omitempty"`
	// Unreached marks a send port that is part of no flow.
	Unreached bool `json:"unreached,omitempty"`
}

// Summary returns what each incomplete endpoint lacks, the ranked blockers and the number of ready flows, as lines of text.
func (r *Result) Summary() []string {
	var lines []string
	for _, e := range r.Endpoints {
		if len(e.Lacks) > 0 {
			lines = append(lines, fmt.Sprintf("%s:%d: %s is incomplete:", oneLine(e.File), e.Line, e.Of))
		}
		for _, gap := range e.Lacks {
			lines = append(lines, "  "+oneLine(gap))
		}
	}
	if len(r.Blockers) > 0 {
		lines = append(lines, "Blockers, by flows held back:")
	}
	for _, b := range r.Blockers {
		lines = append(lines, b.String())
	}
	return append(lines, r.headline())
}

func (r *Result) headline() string {
	complete := 0
	for _, e := range r.Endpoints {
		if len(e.Lacks) == 0 {
			complete++
		}
	}
	switch text := fmt.Sprintf("%d of %d endpoints complete. %s.", complete, len(r.Endpoints), r.FlowCount()); {
	case len(r.Endpoints) == 0:
		return "The bindings contain no receive locations or send ports."
	case complete < len(r.Endpoints):
		return text + " Incomplete endpoints were skipped, or get no messages until you complete them."
	default:
		return text
	}
}

func (x *Export) summarize() []Endpoint {
	all := []Endpoint{}
	add := func(e *endpoint) {
		summary := Endpoint{File: e.file, Line: e.at.line, Of: e.of, Lacks: slices.Clone(e.gaps)}
		if !e.skipped {
			summary.Name = e.name
		}
		all = append(all, summary)
	}
	for _, l := range x.locations {
		add(&l.endpoint)
	}
	for _, p := range x.ports {
		add(&p.endpoint)
		all[len(all)-1].Unreached = p.lastWalk == 0
	}
	return all
}

// checkCompleteness marks every endpoint that depends on an incomplete port as incomplete. A port
// cannot be disabled, so its locations are. That includes the locations of skipped ports, which
// would otherwise consume messages without delivering them there.
func (c *converter) checkCompleteness() {
	for _, p := range c.ports {
		if p.secondary != nil {
			p.inherit(p.secondary, "backup transport")
		}
		p.inheritArchives()
		if p.getsFailures && len(p.archives) > 0 {
			p.lacks("it archived the failed messages that it sent, but failed_to takes only one port")
		}
	}
	for _, p := range c.ports { // a port that gets failures has no failed_to, so one pass suffices
		p.checkFailedTo()
	}
	c.checkResponseTargets()
	for _, p := range c.ports { // failures may go to a port that the line above has marked
		p.checkFailedTo()
	}
	for _, p := range c.ports {
		// A port without subscriptions has one gap for that, which needs no guard.
		p.guarded = p.guarded || len(p.gaps) > 1 || len(p.gaps) == 1 && p.subscribed
		for _, a := range p.archives {
			a.guarded = p.guarded
		}
	}
	c.awaitPrograms()
	incomplete := c.subscribers(func(_ *subscription, p *port) bool { return len(p.gaps) > 0 })
	for _, l := range c.locations {
		c.refuseBlockedTypes(l)
		l.checkFailedTo()
		l.inheritArchives()
		if titles := incomplete(l); len(titles) > 0 {
			l.dependsOnIncomplete("its messages may be needed by incomplete send ports: %s", listed(titles))
		}
	}
}

// inherit copies the gaps of a port that has no entry of its own in the summary.
func (e *endpoint) inherit(from *port, role string) {
	for _, gap := range from.gaps {
		e.gaps = append(e.gaps, role+": "+gap)
	}
}

func (e *endpoint) inheritArchives() {
	for _, p := range e.archives {
		e.inherit(p, "archive port "+p.name)
	}
}

func (e *endpoint) checkFailedTo() {
	if e.failedTo != nil && len(e.failedTo.gaps) > 0 {
		e.dependsOnIncomplete("its failed messages go to incomplete send port %s", shortened(e.failedTo.title))
	}
}
