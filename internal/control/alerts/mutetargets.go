package alerts

import (
	"cmp"
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// MuteTarget is an object whose alerts can be muted. Host is set for a deployed location or port.
type MuteTarget struct{ Kind, Name, Host string }

// MuteTargetsOfKind returns the objects of one kind in a status, sorted by name.
func MuteTargetsOfKind(s *api.Status, kind string) (all []MuteTarget) {
	add := func(t MuteTarget) {
		if t.Kind == kind {
			all = append(all, t)
		}
	}
	for _, h := range s.Hosts {
		add(MuteTarget{Kind: "application", Name: appname.Of(h.Name)})
		add(MuteTarget{Kind: "host", Name: h.Name})
	}
	for _, l := range s.ReceiveLocations {
		add(MuteTarget{Kind: "location", Name: l.Name, Host: l.Host})
	}
	for _, f := range s.FormerSources {
		add(MuteTarget{Kind: "location", Name: f.Location})
	}
	for _, p := range s.SendPorts {
		add(MuteTarget{Kind: "port", Name: p.Name, Host: p.Host})
	}
	for _, n := range s.Nodes {
		add(MuteTarget{Kind: "node", Name: n.Name})
	}
	for _, name := range slices.Concat(s.Cluster.Voters, s.Cluster.AbsentNodes) { // gossip may not know them
		add(MuteTarget{Kind: "node", Name: name})
	}
	slices.SortStableFunc(all, func(a, b MuteTarget) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b MuteTarget) bool { return a.Name == b.Name })
}

// MuteTargetOf returns the target for an object, which need not be in the status.
func MuteTargetOf(s *api.Status, kind, name string) MuteTarget {
	t := MuteTarget{Kind: kind, Name: name}
	for i := range s.ReceiveLocations {
		if l := &s.ReceiveLocations[i]; kind == "location" && l.Name == name {
			t.Host = l.Host
		}
	}
	for i := range s.SendPorts {
		if p := &s.SendPorts[i]; kind == "port" && p.Name == name {
			t.Host = p.Host
		}
	}
	return t
}

// Application returns the application that owns the target, or "" for a node or the cluster.
func (t MuteTarget) Application() string {
	switch t.Kind {
	case "node", "cluster":
		return ""
	case "application":
		return t.Name
	}
	return appname.Of(t.Name)
}

// Authorize returns an error unless the caller may mute the target, which takes the same rights
// as stopping it.
func (t MuteTarget) Authorize(ctx context.Context, s *api.Status) error {
	object := api.Target{Host: t.Host}
	switch t.Kind {
	case "host":
		object.Host = t.Name
	case "location":
		object.Location = t.Name
	}
	if object.Host == "" {
		return api.AuthorizeAll(ctx, t.Application())
	}
	for i := range s.Hosts {
		if h := &s.Hosts[i]; h.Name == object.Host {
			object.Group = h.Group
		}
	}
	return api.Authorize(ctx, object)
}
