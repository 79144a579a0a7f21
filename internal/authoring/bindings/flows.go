package bindings

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

// Flow is a receive location with every send port that its messages can reach. It is ready only if
// all of them are, because the location consumes each message for all subscribers.
type Flow struct {
	// Name is the location's name in BizTalk, and Location that in the deployment, unless it was skipped.
	Name     string `json:"name"`
	Location string `json:"location,omitempty"`
	Ready    bool   `json:"ready"`
	// Unconfirmed means that the flow is enabled although it is not ready: its blockers are only assumptions.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// Disabled means that the location was disabled in BizTalk.
	Disabled bool `json:"disabled_in_biztalk,omitempty"`
	// Ports includes those for backups, archives, failures and responses.
	Ports []string `json:"ports"`
	// Blockers has the ranks of the flow's blockers.
	Blockers []int `json:"blockers"`
	// Warnings describes how the flow may change or refuse some messages, even if it is ready.
	Warnings []string `json:"warnings,omitempty"`
	// Truncated means that Ports, Blockers or Warnings lists only the first 32.
	Truncated bool `json:"truncated,omitempty"`
}

const maxPerFlow = 32

// Blocker is one thing that the user has to supply or decide.
type Blocker struct {
	// Rank is 1 for the blocker that holds back the most flows.
	Rank int `json:"rank"`
	// Kind is adapter, component, filter, invalid, map, orchestration, pipeline, routing, schema or setting.
	Kind    string `json:"kind"`
	Subject string `json:"subject"`
	Flows   int    `json:"flows"`
	// Frees counts the flows that have no other blocker.
	Frees int `json:"frees"`
	// Notes says what to do at each endpoint.
	Notes []Note `json:"notes"`
}

func (b Blocker) String() string {
	return fmt.Sprintf("%3d. %s: %s (%s)", b.Rank, b.Kind, b.Subject, humanize.Plural(b.Flows, "flow"))
}

// FlowCount returns a text such as "3 of 4 flows ready".
func (r *Result) FlowCount() string {
	ready, unconfirmed := 0, 0
	for _, f := range r.Flows {
		if f.Ready {
			ready++
		} else if f.Unconfirmed {
			unconfirmed++
		}
	}
	text := fmt.Sprintf("%d of %s ready", ready, humanize.Plural(len(r.Flows), "flow"))
	if unconfirmed > 0 {
		text += fmt.Sprintf("; %d will run without being checked against the schemas", unconfirmed)
	}
	return text
}

// CanRun reports whether any flow can be switched on without further work.
func (r *Result) CanRun() bool {
	return slices.ContainsFunc(r.Flows, func(f Flow) bool { return f.Ready || f.Unconfirmed })
}

// publishedTypes returns nil unless a location's steps are certain to let only known types through.
func (b *stepBuilder) publishedTypes() (all []string) {
	allowsUnknown := func(c component) bool { return c.props.flag("AllowUnrecognizedMessage") }
	if b.typesInDoubt || !b.extracted || slices.ContainsFunc(b.pipeline.components, allowsUnknown) {
		return nil
	}
	for _, r := range b.types {
		all = append(all, r.MessageType())
	}
	return all
}

// mayMatch is false if none of the location's message types satisfies the subscription.
func (s *subscription) mayMatch(l *location) bool {
	onlyKnownTypes := l.publishes != nil && !l.acceptsDeployed
	if onlyKnownTypes && slices.Contains(s.statements, hasMissingType) {
		return false
	}
	if slices.ContainsFunc(s.statements, func(st statement) bool { return l.neverPromotes[st.property] }) {
		return false
	}
	return l.publishes == nil || slices.ContainsFunc(l.publishes, func(messageType string) bool {
		return !slices.ContainsFunc(s.statements, func(st statement) bool {
			return st.property == "BTS.MessageType" &&
				(st.op == "==" && !strings.EqualFold(st.value, messageType) || st.op == "!=" && st.value == messageType)
		})
	})
}

// subscriptionsOf returns the subscriptions that may match a location's messages.
func (c *converter) subscriptionsOf(l *location) iter.Seq[*subscription] {
	lists := [][]*subscription{l.subscriptions}
	for _, k := range l.classes() {
		lists = append(lists, c.routing.byClass[k])
	}
	return func(yield func(*subscription) bool) {
		for _, list := range lists {
			for _, s := range list {
				if s.mayMatch(l) && !yield(s) {
					return
				}
			}
		}
	}
}

// walk visits a location and each endpoint that it can reach, once. That includes those behind orchestrations.
func (c *converter) walk(l *location, visit func(*endpoint)) {
	c.walks++
	c.walkLocation(l, visit)
}

func (c *converter) walkProgram(o *orchestration, visit func(*endpoint)) {
	if o == nil || o.lastWalk == c.walks {
		return
	}
	o.lastWalk = c.walks
	for _, l := range o.outputs {
		c.walkLocation(l, visit)
	}
	for _, d := range o.definitions {
		for _, name := range d.Invokes {
			c.walkProgram(c.x.orchestrations[name], visit)
		}
	}
}

func (c *converter) walkLocation(l *location, visit func(*endpoint)) {
	visit(&l.endpoint)
	for s := range c.subscriptionsOf(l) {
		c.follow(visit, s.to...)
	}
	c.follow(visit, l.archives...)
	c.follow(visit, l.failedTo)
}

func (c *converter) follow(visit func(*endpoint), ports ...*port) {
	for _, p := range ports {
		if p != nil && p.responsesTo != nil && p.feeds.lastWalk != c.walks {
			continue // another caller of a shared port
		}
		if p != nil && p.lastWalk != c.walks {
			p.lastWalk = c.walks
			visit(&p.endpoint)
			if !p.lacksType { // otherwise every typed flow would list all that lies behind it
				c.walkProgram(p.feeds, visit)
			}
			c.follow(visit, p.secondary, p.failedTo)
			c.follow(visit, p.archives...)
			c.follow(visit, p.responseTo...)
		}
	}
}

// tally counts the flows that a blocker holds back.
type tally struct {
	Blocker
	lastFlow *location
}

// flows returns a flow for each receive location, the ranked blockers, and their summary.
func (c *converter) flows() ([]Flow, []Blocker, Plan) {
	ranked, ofEndpoint := c.rankBlockers()
	blockers, flows := []Blocker{}, []Flow{}
	for _, t := range ranked {
		blockers = append(blockers, t.Blocker)
	}
	planner := newPlanner(blockers)
	var ranks []int
	var ports, warnings []string
	for _, l := range c.realLocations() {
		ranks, ports, warnings = ranks[:0], ports[:0], warnings[:0]
		incomplete := ""
		c.walk(l, func(e *endpoint) {
			warnings = append(warnings, e.warnings...)
			for _, t := range ofEndpoint[e] {
				ranks = append(ranks, t.Rank)
			}
			if len(e.gaps) > 0 {
				incomplete = cmp.Or(incomplete, e.of)
			}
			if e != &l.endpoint && !e.fromProgram {
				ports = append(ports, cmp.Or(e.name, e.title))
			}
		})
		slices.Sort(ranks)
		ranks = slices.Compact(ranks)
		if incomplete != "" && len(l.gaps) == 0 { // however long the chain of ports is
			l.dependsOnIncomplete("its messages may reach an incomplete endpoint: %s", incomplete)
		}
		planner.addFlow(ranks)
		f := Flow{
			Name:        shortened(l.title),
			Ready:       len(l.gaps) == 0 && len(ranks) == 0,
			Unconfirmed: len(l.gaps) == 0 && len(ranks) > 0,
			Disabled:    !l.enabled,
			Ports:       firstOfFlow(ports),
			Blockers:    firstOfFlow(ranks),
			Warnings:    firstOfFlow(warnings),
			Truncated:   max(len(ranks), len(ports), len(warnings)) > maxPerFlow,
		}
		if !l.skipped {
			f.Location = l.name
		}
		flows = append(flows, f)
	}
	return flows, blockers, planner.finish()
}

func firstOfFlow[T any](list []T) []T { return append([]T{}, list[:min(len(list), maxPerFlow)]...) }

func (c *converter) rankBlockers() (ranked []*tally, ofEndpoint map[*endpoint][]*tally) {
	byCause, ofEndpoint := map[cause]*tally{}, map[*endpoint][]*tally{}
	register := func(e *endpoint) (own []*tally) {
		for _, b := range e.blockers {
			if b.cause == indirect {
				continue
			}
			t := byCause[b.cause]
			if t == nil {
				t = &tally{Blocker: Blocker{Kind: string(b.cause.kind), Subject: b.cause.subject}}
				byCause[b.cause], ranked = t, append(ranked, t)
			}
			t.Notes, own = append(t.Notes, b.note), append(own, t)
		}
		return own
	}
	for _, l := range c.realLocations() {
		c.walk(l, func(e *endpoint) {
			own, seen := ofEndpoint[e]
			if !seen {
				own = register(e)
				ofEndpoint[e] = own
			}
			for _, t := range own {
				if t.lastFlow != l {
					t.lastFlow, t.Flows = l, t.Flows+1
				}
			}
		})
	}
	slices.SortFunc(ranked, func(a, b *tally) int {
		return cmp.Or(b.Flows-a.Flows, cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Subject, b.Subject))
	})
	for i, t := range ranked {
		t.Rank = i + 1
	}
	return ranked, ofEndpoint
}
