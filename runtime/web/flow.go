package web

import (
	"html/template"
	"net/url"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/control/flowgraph"
	"github.com/fairlead-io/fairlead/internal/control/health"
)

const (
	// maxDetailed is the number of boxes above which a diagram is grouped by host, unless the user
	// asks for the endpoints.
	maxDetailed = 80
	// shownFlows is the maximum number of separate flows per page.
	shownFlows = 30
	// shownAlerts is the number of alerts above the diagram. Critical ones extend it up to shownOutages.
	shownAlerts  = 3
	shownOutages = 10
)

// flowView is the first page: the alerts, the totals, the charts and the diagram.
type flowView struct {
	Alerts     []alert
	MoreAlerts int
	Totals     totals
	Charts     trafficView

	Filter flowgraph.Filter
	Hosts  []string
	Views  []tab
	// Filtered is true if the diagram shows only a part of the deployment.
	Filtered bool
	Flows    []template.HTML
	Pager    pager
}

type totals struct {
	BacklogUnknown                              bool
	PerMinute                                   float64
	Waiting, Suspended, NodesUp, Nodes, Healthy int
	Endpoints                                   int
}

func flowPage(r *request) (string, any, error) {
	v := flowView{Alerts: r.alerts(r.status.Attention), Totals: r.totals(), Filter: flowgraph.Filter{
		Focus: r.query.Get("focus"), Host: r.query.Get("host"), Text: strings.TrimSpace(r.query.Get("find")), Trouble: r.query.Has("trouble"),
	}}
	v.Charts = r.overview()
	critical := only(v.Alerts, func(a alert) bool { return a.Severity == alerts.Critical && a.Muted == nil })
	if shown := min(max(shownAlerts, len(critical)), shownOutages); len(v.Alerts) > shown {
		v.Alerts, v.MoreAlerts = v.Alerts[:shown], len(v.Alerts)-shown
	}
	for _, h := range r.status.Hosts {
		v.Hosts = append(v.Hosts, h.Name)
	}
	g := r.graph().Select(flowgraph.Filter{Application: r.application()}).Select(v.Filter)
	shown := g.Folded()
	byHost := r.query.Get("view") == "hosts" || r.query.Get("view") == "" && len(shown.Nodes) > maxDetailed
	if byHost {
		shown = g.ByHost()
	}
	v.Filtered = v.Filter != flowgraph.Filter{}
	v.Views = []tab{{"Endpoints", r.link("view", "endpoints", "page", ""), !byHost}, {"By host", r.link("view", "hosts", "page", ""), byHost}}
	flows, pager := paginate(r, shown.Flows(), shownFlows)
	v.Flows, v.Pager = draw(flows), pager
	return "Flow", v, nil
}

func (r *request) totals() totals {
	s := r.status
	t := totals{Suspended: r.countSuspended(), Nodes: len(s.Nodes), Endpoints: len(s.ReceiveLocations) + len(s.SendPorts)}
	count := func(h health.Health) {
		if h.IsHealthy() {
			t.Healthy++
		}
	}
	for i, l := range s.ReceiveLocations {
		t.PerMinute += r.traffic().Locations[l.Name].PerMinute
		t.Waiting += l.Undelivered
		t.BacklogUnknown = t.BacklogUnknown || l.BacklogUnknown && !l.Disabled
		count(r.health.Location(&s.ReceiveLocations[i]))
	}
	for i := range s.SendPorts {
		count(r.health.Port(&s.SendPorts[i]))
	}
	for _, n := range s.Nodes {
		if n.State != "dead" && n.State != "left" && n.State != "suspect" {
			t.NodesUp++
		}
	}
	return t
}

func (r *request) countSuspended() (count int) {
	for i := range r.status.ReceiveLocations {
		count += r.status.ReceiveLocations[i].Suspended
	}
	for _, former := range r.status.FormerSources { // the list of suspended messages has them
		count += former.Suspended
	}
	return count
}

func (r *request) graph() *flowgraph.Graph {
	d := r.deployment()
	return flowgraph.Build(flowgraph.Input{Deployment: d.Deployment, Queues: d.queues, Status: r.status, Traffic: r.traffic()})
}

// diagram draws a part of the deployment for an object's page.
func (r *request) diagram(f flowgraph.Filter) []template.HTML {
	g := r.graph().Select(f)
	if folded := g.Folded(); len(folded.Nodes) <= maxDetailed {
		return draw(folded.Flows())
	}
	return draw(g.ByHost().Flows())
}

func draw(flows []*flowgraph.Flow) []template.HTML {
	all := make([]template.HTML, len(flows))
	for i, f := range flows {
		all[i] = template.HTML(f.Inline(linkTo) + f.Outline(linkTo)) // flowgraph escapes all text
	}
	return all
}

func linkTo(n *flowgraph.Node) string {
	if n.Copies > 0 && n.Table != "" {
		return pathOf("table", n.Table)
	}
	if n.Copies > 0 {
		return "/" + n.Kind + "s?" + url.Values{"find": {n.Title}}.Encode()
	}
	switch n.Kind {
	case flowgraph.Route:
		return "/routes?only=" + n.Name
	case flowgraph.Router:
		return "/routes"
	case flowgraph.Locations, flowgraph.Ports:
		return "/?" + url.Values{"host": {n.Host}, "view": {"endpoints"}}.Encode()
	}
	return pathOf(n.Kind, n.Name)
}
