// Package health condenses an object's state and alerts into one level and a few words. A state
// alone misleads: a location with suspended messages is "idle".
package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Level ranks how much attention an object needs.
type Level int

// The levels, from best to worst.
const (
	OK Level = iota
	// Off means that the object does no work on purpose, or has done none yet.
	Off
	Warning
	Critical
)

// String returns the level's name, which is also its CSS class.
func (l Level) String() string { return [...]string{"ok", "off", "warning", "critical"}[l] }

// Health is an object's effective health.
type Health struct {
	Level Level
	Text  string
}

// Trouble reports whether an operator should look.
func (h Health) Trouble() bool { return h.Level >= Warning }

var (
	notPolled   = Health{Off, "not polled yet"}
	nothingSent = Health{Off, "nothing sent yet"}
)

// IsHealthy reports whether an object works, or is ready to.
func (h Health) IsHealthy() bool { return h.Level == OK || h == notPolled || h == nothingSent }

// Worst returns the health with the highest level, and the first among equals.
func Worst(all ...Health) (worst Health) {
	for i, h := range all {
		if i == 0 || h.Level > worst.Level {
			worst = h
		}
	}
	return worst
}

var levels = map[string]Level{alerts.Critical: Critical, alerts.Warning: Warning, alerts.Info: Off}

func ofType(name string) Health {
	t := alerts.TypeOf(name)
	return Health{levels[t.Severity], t.Label}
}

// OfAlert returns the health that an alert implies.
func OfAlert(a apitypes.Attention) Health {
	if a.Planned {
		return Health{Off, "stopped"}
	}
	return ofType(a.Type)
}

// OfState returns the health that the state of a node, host, endpoint or message implies.
func OfState(state string) Health {
	level := Warning
	switch state {
	case "alive", "running", "idle", "polling", "ready", "settled", "delivered", "in-flight":
		level = OK
	case "dead", "failed", "unowned", "suspended", "quarantined", "down":
		level = Critical
	case "left", "stopped", "outside-window", "discarded", "draining", "paused":
		level = Off
	}
	return Health{level, strings.ReplaceAll(state, "-", " ")}
}

// Index answers questions about one status in constant time.
type Index struct {
	quorum bool
	alerts map[[2]string][]apitypes.Attention
	hosts  map[string]*apitypes.HostStatus
	hostOf map[[2]string]string // by kind and name of the endpoint
}

// NewIndex indexes a status, which must not change afterward.
func NewIndex(s *apitypes.Status) *Index {
	x := &Index{quorum: s.Cluster.Quorum, alerts: map[[2]string][]apitypes.Attention{}, hosts: map[string]*apitypes.HostStatus{}}
	for _, a := range alerts.WithoutSymptoms(s.Attention) {
		key := [2]string{a.Kind, a.Name}
		x.alerts[key] = append(x.alerts[key], a)
	}
	for i := range s.Hosts {
		x.hosts[s.Hosts[i].Name] = &s.Hosts[i]
	}
	x.hostOf = make(map[[2]string]string, len(s.ReceiveLocations)+len(s.SendPorts))
	for _, l := range s.ReceiveLocations {
		x.hostOf[[2]string{"location", l.Name}] = l.Host
	}
	for _, p := range s.SendPorts {
		x.hostOf[[2]string{"port", p.Name}] = p.Host
	}
	return x
}

// HostOf returns the host of a location or port.
func (x *Index) HostOf(kind, name string) string { return x.hostOf[[2]string{kind, name}] }

// Group returns a host's group.
func (x *Index) Group(host string) string {
	if h := x.hosts[host]; h != nil {
		return h.Group
	}
	return ""
}

// Alerts returns the alerts about one object.
func (x *Index) Alerts(kind, name string) []apitypes.Attention {
	return x.alerts[[2]string{kind, name}]
}

// Owner returns the node that runs a host, "every node", or "" if it runs nowhere.
func (x *Index) Owner(host string) string {
	switch h := x.hosts[host]; {
	case h == nil:
		return ""
	case !h.Clustered:
		return "every node"
	default:
		return h.Owner
	}
}

func (x *Index) with(h Health, kind, name string) Health {
	for _, a := range x.Alerts(kind, name) {
		if implied := OfAlert(a); implied.Trouble() {
			h = Worst(h, implied)
		}
	}
	return h
}

// Node returns a node's health.
func (x *Index) Node(n *apitypes.NodeStatus) Health { return x.with(OfState(n.State), "node", n.Name) }

// Host returns a host's health.
func (x *Index) Host(h *apitypes.HostStatus) Health {
	state := OfState(h.State)
	switch {
	case !x.quorum:
		return noQuorum
	case h.Planned:
		state.Level = Off
	}
	return x.with(state, "host", h.Name)
}

var noQuorum = Health{Critical, "no quorum"}

// endpoint adds what an endpoint inherits from its host and from the cluster.
func (x *Index) endpoint(own Health, kind, name, host, adapter string) Health {
	if !x.quorum {
		return noQuorum
	}
	if h := x.hosts[host]; h != nil && !runsAdapter(h, adapter) {
		own = Worst(Health{x.Host(h).Level, "host " + h.State}, own)
	}
	return x.with(own, kind, name)
}

// runsAdapter reports whether a host runs an adapter. A failed host still runs those that have not failed.
func runsAdapter(h *apitypes.HostStatus, adapter string) bool {
	if h.State == "failed" && len(h.Handlers) > 0 {
		return !slices.ContainsFunc(h.Handlers, func(d apitypes.HandlerStatus) bool { return d.Adapter == adapter && d.State != "running" })
	}
	return h.State == "running" || h.State == "draining"
}

// Location returns a receive location's health.
func (x *Index) Location(l *apitypes.LocationStatus) Health {
	h := OfState(l.State)
	failed := l.LastError != "" && l.Note == ""
	switch {
	case l.State == "backing-off":
		h = ofType("location-failing")
	case l.Suspended > 0:
		h = Health{Critical, fmt.Sprintf("%d suspended", l.Suspended)}
	case l.Disabled:
		h.Text = "disabled"
	case h.Level == OK && failed:
		h = Health{Warning, "error reported"}
	case h.Level == OK && l.InDoubt > 0: // the alert may be that of a port
		h = ofType("messages-in-doubt")
	case h.Level == OK && slices.ContainsFunc(l.Left, func(g apitypes.Left) bool { return g.Late && !g.Unwanted }):
		h = ofType("items-undelivered")
	case h.Level == OK && l.NotPolled:
		h = notPolled
	case h.Level == OK:
		h.Text = "healthy"
	}
	return x.endpoint(h, "location", l.Name, l.Host, l.Adapter)
}

// Port returns a send port's health.
func (x *Index) Port(p *apitypes.PortStatus) Health {
	h := OfState(p.State)
	failed := p.LastError != "" && p.Note == ""
	switch {
	case p.Down && !p.Stopped:
		h = Health{Critical, "unreachable"}
	case h.Level == OK && p.Retrying > 0 && failed:
		h = Health{Warning, "retrying"}
	case h.Level == OK && failed:
		h = Health{Warning, "error reported"}
	case h.Level == OK && p.Sent == 0:
		h = nothingSent
	case h.Level == OK:
		h.Text = "healthy"
	}
	return x.endpoint(h, "port", p.Name, p.Host, p.Adapter)
}

// Queue returns the health of an embedded queue. q is nil if no queue server reports it.
func Queue(q *apitypes.Queue) Health {
	switch {
	case q == nil:
		return Health{Off, "no status"}
	case q.Unavailable:
		return Health{Critical, "unavailable"}
	case len(q.Missing) > 0:
		return Health{Warning, "replica missing"}
	case q.Unread:
		return Health{Warning, "no reader"}
	case len(q.Abandoned) > 0:
		return Health{Warning, "reader abandoned"}
	}
	return Health{OK, "healthy"}
}

// Queues returns the embedded queues in a status, by name.
func Queues(s *apitypes.Status) map[string]*apitypes.Queue {
	all := map[string]*apitypes.Queue{}
	for _, n := range s.Nodes {
		if n.QueueServer != nil {
			for i := range n.QueueServer.Queues {
				all[n.QueueServer.Queues[i].Name] = &n.QueueServer.Queues[i]
			}
		}
	}
	return all
}
