package access

import (
	"cmp"
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Status implements api.Backend.
func (f *Filter) Status(ctx context.Context) (*api.Status, error) {
	s, err := f.source.Status(ctx)
	own := visible(ctx)
	if err != nil || own.All {
		return s, err
	}
	c := s.Cluster
	out := &api.Status{
		Cluster: api.ClusterStatus{
			Name: c.Name, ID: c.ID, Leader: c.Leader, Quorum: c.Quorum, QuorumText: c.QuorumText, Refused: c.Refused, Voters: c.Voters, Deployment: c.Deployment,
			Rehearsal: c.Rehearsal, LastLease: c.LastLease,
		},
		Hosts:            only(s.Hosts, func(h api.HostStatus) bool { return own.Owns(h.Name) }),
		ReceiveLocations: only(s.ReceiveLocations, func(l api.LocationStatus) bool { return own.Owns(l.Name) }),
		SendPorts:        only(s.SendPorts, func(p api.PortStatus) bool { return own.Owns(p.Name) }),
		FormerSources:    only(s.FormerSources, func(l api.FormerSource) bool { return own.Owns(l.Location) }),
		AlertsListed:     true,
	}
	for _, a := range s.Attention {
		if a.Applications = ownPart(own, a.Applications); a.Applications != nil {
			out.Attention = append(out.Attention, a)
		}
	}
	seesQueue := f.queueFilter(own)
	for _, n := range s.Nodes {
		shown := api.NodeStatus{
			Name: n.Name, Role: n.Role, State: n.State, Version: n.Version, LeaseMS: n.LeaseMS, Voter: n.Voter, Adapters: n.Adapters, Owns: only(n.Owns, own.Owns),
		}
		if q := n.QueueServer; q != nil {
			shown.QueueServer = &api.QueueServer{
				State: q.State, Messages: q.Messages, Bytes: q.Bytes, MaxBytes: q.MaxBytes, ClientAddress: q.ClientAddress,
				Queues: only(q.Queues, func(q api.Queue) bool { return seesQueue(q.Name) }),
			}
		}
		if n.Readiness != nil {
			shown.Readiness = &api.Readiness{Risks: only(n.Readiness.Risks, func(r api.Risk) bool {
				return r.Kind == api.RiskQuorum || r.Kind == api.RiskQueue && (r.Name == "" || seesQueue(r.Name)) ||
					(r.Kind == api.RiskHost || r.Kind == api.RiskContent) && own.Owns(r.Name)
			})}
		}
		out.Nodes = append(out.Nodes, shown)
	}
	return out, nil
}

// ownPart returns the caller's part of an alert's audience, or nil if it may not see the alert.
func ownPart(own api.ApplicationSet, audience *apitypes.Audience) *apitypes.Audience {
	isOwn := func(name string) bool { return name == apitypes.EveryApplication || own.Has(name) }
	return apitypes.AudienceOf(only(audience.Names(), isOwn)...)
}

// AlertFilter selects the alerts that the caller may see, by their audience.
func AlertFilter(ctx context.Context) func(*apitypes.Audience) bool {
	own := visible(ctx)
	return func(audience *apitypes.Audience) bool { return own.All || ownPart(own, audience) != nil }
}

// TrafficSummary implements api.TrafficReader.
func (f *Filter) TrafficSummary(ctx context.Context) (*api.TrafficSummary, error) {
	s, err := f.source.TrafficSummary(ctx)
	own := visible(ctx)
	if err != nil || own.All {
		return s, err
	}
	return &api.TrafficSummary{
		Locations: owned(s.Locations, own), Ports: owned(s.Ports, own),
		Links: only(s.Links, func(l api.TrafficLink) bool { return own.Owns(l.Location) && own.Owns(l.Port) }),
	}, nil
}

// Overview implements api.OverviewReader.
func (f *Filter) Overview(ctx context.Context, filter apitypes.OverviewFilter) (*apitypes.Overview, error) {
	return f.source.OverviewIn(ctx, visible(ctx), filter)
}

// LocationTraffic implements api.TrafficReader.
func (f *Filter) LocationTraffic(ctx context.Context, name, period string) (*api.Traffic, error) {
	if err := api.Require(ctx, appname.View, appname.Of(name)); err != nil {
		return nil, err
	}
	return f.source.LocationTraffic(ctx, name, period)
}

// PortTraffic implements api.TrafficReader.
func (f *Filter) PortTraffic(ctx context.Context, name, period string) (*api.Traffic, error) {
	if err := api.Require(ctx, appname.View, appname.Of(name)); err != nil {
		return nil, err
	}
	return f.source.PortTraffic(ctx, name, period)
}

// Explain implements api.Operator.
func (f *Filter) Explain(ctx context.Context, host string) ([]string, error) {
	if err := api.Require(ctx, appname.View, appname.Of(host)); err != nil {
		return nil, err
	}
	return f.source.Explain(ctx, host)
}

// PreviewRelease implements api.ReleasePreviewer.
func (f *Filter) PreviewRelease(ctx context.Context, location string) (*api.ReleasePreview, error) {
	if err := api.Require(ctx, appname.Operate, appname.Of(location)); err != nil {
		return nil, err
	}
	return f.source.PreviewRelease(ctx, location)
}

// Series returns the filter for the caller's metrics, or nil if it may see all.
func (f *Filter) Series(ctx context.Context) func(labels map[string]string) bool {
	own := visible(ctx)
	if own.All {
		return nil
	}
	seesQueue := f.queueFilter(own)
	return func(labels map[string]string) bool {
		if labels["kind"] != "" && labels["name"] != "" {
			return true // a count of alerts, to which AlertFilter has been applied
		}
		return own.Owns(cmp.Or(labels["location"], labels["port"], labels["host"], labels["group"])) ||
			labels["queue"] != "" && seesQueue(labels["queue"])
	}
}
