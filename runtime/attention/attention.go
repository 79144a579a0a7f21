// Package attention says what of a cluster's status needs somebody's attention, the widest
// trouble first. Each line names the order that mends it, or what else does.
//
// It is a function of the status alone: what is late, and what was ordered, the status says.
package attention

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// Of returns what needs attention.
func Of(s *api.Status) []api.Attention {
	l := &list{s: s, lines: []api.Attention{}}
	l.cluster()
	if s.Cluster.Refused {
		return l.lines // this node knows nothing of the others
	}
	l.clones()
	for i := range s.Nodes {
		l.node(&s.Nodes[i])
	}
	if !s.Cluster.Quorum {
		return l.lines // the rest follows from that
	}
	l.hosts()
	for i := range s.ReceiveLocations {
		l.location(&s.ReceiveLocations[i])
	}
	for _, f := range s.FormerSources {
		l.add(line{kind: "location", name: f.Location, about: "former " + f.Source, order: "fairlead message list --location " + f.Location},
			"location %s: %s of %s, which no location reads now: deploy it again, or discard them: %s",
			f.Location, Count(f.Undelivered, "undelivered item"), f.Source, "fairlead message list --location "+f.Location)
	}
	for i := range s.SendPorts {
		l.port(&s.SendPorts[i])
		l.notices(&s.SendPorts[i])
	}
	l.readiness()
	l.drills()
	return l.lines
}

type list struct {
	s     *api.Status
	lines []api.Attention
}

// line is what a line of attention is about.
type line struct {
	kind, name, about, order string
	since                    *time.Time
	// planned: it is as somebody has ordered.
	planned bool
}

func (of line) key() string { return strings.Join([]string{of.kind, of.name, of.about}, "/") }

func (l *list) add(of line, format string, args ...any) {
	l.lines = append(l.lines, api.Attention{
		Key: of.key(), Kind: of.kind, Name: of.name,
		Text: fmt.Sprintf(format, args...), Order: of.order, Since: of.since, Planned: of.planned,
	})
}

func (l *list) cluster() {
	if c := l.s.Cluster; c.Refused {
		l.add(line{kind: "cluster", name: c.Name, about: "quorum"},
			"the other nodes refuse this node's certificate: if it was removed, admit it again and start it")
	} else if why := UnwritableVoters(l.s); !c.Quorum && why != "" {
		l.add(line{kind: "cluster", name: c.Name, about: "quorum"}, "no quorum: the ledger cannot be written because %s", why)
	} else if !c.Quorum {
		l.add(line{kind: "cluster", name: c.Name, about: "quorum"},
			"no quorum: nothing is owned until a majority of the nodes is back: start them")
	}
	for i, finding := range l.s.Cluster.Findings {
		l.add(line{kind: "cluster", name: l.s.Cluster.Name, about: fmt.Sprint("finding ", i)}, "the running deployment would be refused today: %s", finding)
	}
}

func (l *list) node(n *api.NodeStatus) {
	if n.NotifyError != "" {
		l.add(line{kind: "node", name: n.Name, about: "notify"}, "node %s cannot send notifications: %s; change notify in the cluster settings or its node file: fairlead cluster settings", n.Name, n.NotifyError)
	}
	if n.CertificateLate {
		l.add(line{kind: "node", name: n.Name, about: "certificate"}, "the certificate of node %s ends on %s, and is not renewed: replace the files of its tls section; the node takes them by itself", n.Name, Local(n.CertificateExpires))
	}
	for i := range n.Stuck {
		l.stuck(n.Name, &n.Stuck[i])
	}
	l.setup(n)
	l.dataDir(n)
	l.queueServer(n)
	of := line{kind: "node", name: n.Name, about: n.State}
	switch n.State {
	case "alive", "left":
	case "dead":
		of.order = "fairlead node remove " + n.Name
		l.add(of, "node %s is dead%s: start it, or remove it permanently: %s", n.Name, because(n.Reason), of.order)
	case "draining", "paused":
		of.planned, of.order = true, "fairlead node resume "+n.Name
		reason, _, _ := strings.Cut(n.Reason, ";")
		l.add(of, "node %s is %s%s: %s", n.Name, n.State, because(reason), of.order)
	case "quarantined":
		switch of.order = "fairlead node resume " + n.Name; {
		case strings.Contains(n.Reason, of.order):
			l.add(of, "node %s is quarantined%s", n.Name, because(n.Reason))
		case strings.Contains(n.Reason, "fairlead node resume"):
			l.add(of, "node %s is quarantined%s: %s", n.Name, because(n.Reason), of.order)
		default: // it has too much to do, which no order ends
			of.order = ""
			l.add(of, "node %s is quarantined%s", n.Name, because(n.Reason))
		}
	default:
		l.add(of, "node %s is %s%s", n.Name, n.State, because(n.Reason))
	}
}

// stuck adds a process that does not end although it was killed.
func (l *list) stuck(node string, p *api.StuckProcess) {
	since, holds := "", ""
	if p.Since != nil {
		since = " since " + clock(*p.Since)
	}
	if p.MayChange {
		holds = " Until then no other node takes the host: a file may still change."
	}
	cause, mends := "blocked in the kernel", "when that has ended; if it lasts, restart the machine"
	if len(p.Shares) > 0 {
		point, _, _ := strings.Cut(p.Shares[0], " (")
		cause, mends = strings.Join(p.Shares, " or ")+" does not answer", "when the share answers; if the share is gone for good: umount -f "+point
	}
	l.add(line{kind: "host", name: p.Host, about: "process of " + p.Adapter + " on " + node, since: p.Since},
		"host %s: process %d of adapter %s on %s has not ended%s although it was killed: %s%s.%s The host goes on by itself %s",
		p.Host, p.PID, p.Adapter, node, since, cause, because(p.State), holds, mends)
}

// isStuck reports whether a process of the host has its own line.
func (l *list) isStuck(host string) bool {
	return slices.ContainsFunc(l.s.Nodes, func(n api.NodeStatus) bool {
		return slices.ContainsFunc(n.Stuck, func(p api.StuckProcess) bool { return p.Host == host })
	})
}

func (l *list) hosts() {
	var starting []*api.HostStatus
	for i := range l.s.Hosts {
		h := &l.s.Hosts[i]
		of := line{kind: "host", name: h.Name, about: h.State, since: h.Since, planned: h.Planned}
		switch {
		case l.isStuck(h.Name) && h.Owner != "":
		case h.State == "failed":
			of.order = "fairlead host reset " + h.Name
			l.add(of, "%s: %s tries it at once", HostLine(h), of.order)
		case h.State == "unowned":
			of.order = "fairlead host show " + h.Name
			l.add(of, "%s: %s says why for each node", HostLine(h), of.order)
		case h.State == "stopped" && strings.Contains(h.Reason, "by order"):
			of.planned, of.order = true, "fairlead host start "+h.Name
			l.add(of, "host %s is stopped by order: %s", h.Name, of.order)
		case h.State == "stopped":
			of.order = "fairlead host show " + h.Name
			l.add(of, "%s: it runs on no node: start a member that has its adapters: %s", HostLine(h), of.order)
		case h.State == "starting":
			starting = append(starting, h)
		}
	}
	if len(starting) == 0 {
		return
	}
	h := starting[0]
	of := line{kind: "host", name: h.Name, about: "starting", order: "fairlead host show " + h.Name}
	l.add(of, "%s still to start, such as %s%s: %s", Count(len(starting), "host"), h.Name, because(HostReason(h)), of.order)
}

func (l *list) location(s *api.LocationStatus) {
	add := func(about, order, format string, args ...any) {
		l.add(line{kind: "location", name: s.Name, about: about, order: order}, "location "+s.Name+" "+format+": "+order, args...)
	}
	show, list := "fairlead location show "+s.Name, "fairlead message list --state suspended --location "+s.Name
	switch {
	case s.Stopped:
		order := "fairlead location start " + s.Name
		l.add(line{kind: "location", name: s.Name, about: "stopped", order: order, planned: true}, "location %s is stopped by order: %s", s.Name, order)
	case s.State == "stopped" && s.LastError != "":
		add("held", show, "takes nothing until that is changed: %s", s.LastError)
	case s.State == "waiting-for-spool":
		add(s.State, show, "is waiting-for-spool: it goes on when other messages have left the node")
	case s.State == "backing-off", s.State == "rejected":
		add(s.State, show, "is %s%s; it goes on by itself when that is mended", s.State, because(s.LastError))
	}
	if s.ListingSince != nil {
		l.add(line{kind: "location", name: s.Name, about: "listing", order: show, since: s.ListingSince},
			"location %s has waited since %s for an answer of %s: check the server or share, which it asks again by itself: %s", s.Name, clock(*s.ListingSince), s.Source, show)
	}
	for _, e := range s.Expected {
		if e.Missing && e.Due != nil {
			add("expected "+e.Rule, show, "lacks what was due at %s: %d of %s; it ends when as much has come: ask the partner", clock(*e.Due), e.Came, e.Rule)
		}
	}
	if s.Suspended > 0 {
		order := "fairlead message list --state suspended"
		add("suspended", order, "has %s, to resume or to discard", Count(s.Suspended, "suspended message"))
	}
	if s.InDoubt > 0 {
		add("in doubt", "fairlead message list --state in-doubt", "has %s in doubt, interrupted or resumed: each goes on by itself when its port answers", Count(s.InDoubt, "message"))
	}
	for _, node := range slices.Sorted(maps.Keys(s.KeptOn)) {
		l.add(line{kind: "location", name: s.Name, about: "kept on " + node, order: "fairlead host move " + s.Host + " " + node},
			"location %s: the content of %s is on the disk of node %s alone, which has to own the location to go on: fairlead host move %s %s",
			s.Name, Count(s.KeptOn[node], "undelivered message"), node, s.Host, node)
	}
	if s.Held > 0 {
		add("held back", list, "has %s held behind a suspended one: resume or discard that", Count(s.Held, "item"))
	}
	l.left(s, show)
}

// left adds what the source has and the location does not deliver: a line for the items that
// are waited for, and one for those that its settings leave out.
func (l *list) left(s *api.LocationStatus, show string) {
	var first, unwanted *api.Left
	count := 0
	for i := range s.Left {
		switch g := &s.Left[i]; {
		case !g.Late:
		case g.Unwanted:
			unwanted = cmp.Or(unwanted, g)
		default:
			first, count = cmp.Or(first, g), count+g.Count
		}
	}
	if first != nil {
		l.add(line{kind: "location", name: s.Name, about: "left", order: show, since: &first.Since},
			"location %s has not delivered %s, the first since %s (%s): %s; it is taken by itself when that has changed: %s", s.Name, Count(count, "item"), clock(first.Since), example(first), first.Reason, show)
	}
	if unwanted != nil {
		l.add(line{kind: "location", name: s.Name, about: "unwanted", order: show, since: &unwanted.Since},
			"location %s has taken nothing with its settings of today, and leaves out %s (%s): change %s, or name them in exclude", s.Name, Count(unwanted.Count, "item"), example(unwanted), unwanted.Reason)
	}
}

func example(g *api.Left) string {
	if len(g.Names) == 0 {
		return "without a name"
	}
	return g.Names[0]
}

func (l *list) port(p *api.PortStatus) {
	of := line{kind: "port", name: p.Name}
	switch {
	case p.Stopped:
		of.about, of.planned, of.order = "stopped", true, "fairlead port start "+p.Name
		l.add(of, "port %s is stopped by order: %s", p.Name, of.order)
	case p.State == "ready" && p.Retrying == 0 && !p.Down, p.State == "outside-window":
	case p.State == "stopped" && p.LastError == "" && p.Retrying == 0: // its host says more
	default:
		of.about, of.since, of.order = "down", p.DownSince, "fairlead port show "+p.Name
		down := ""
		if p.Down {
			down = DownText(p)
		}
		l.add(of, "port %s is %s%s, %s waiting to be sent again%s; it goes on by itself when that is mended: %s", p.Name, p.State, down, Count(p.Retrying, "message"), because(p.LastError), of.order)
	}
}
