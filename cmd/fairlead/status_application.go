package main

import (
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// statusFilter limits the status to one application. The zero value shows all.
type statusFilter struct{ application string }

// get keeps the alerts of nodes and of the cluster, because they can affect any application.
func (f statusFilter) get(ctx context.Context, client *api.Client) (*api.Status, error) {
	s, err := client.Status(ctx)
	if err != nil || f.application == "" {
		return s, err
	}
	isOther := func(name string) bool { return appname.Of(name) != f.application }
	s.Attention = slices.DeleteFunc(s.Attention, func(a api.Attention) bool { return !alerts.Affects(a, f.application) })
	s.Hosts = slices.DeleteFunc(s.Hosts, func(h api.HostStatus) bool { return isOther(h.Name) })
	s.ReceiveLocations = slices.DeleteFunc(s.ReceiveLocations, func(l api.LocationStatus) bool { return isOther(l.Name) })
	s.SendPorts = slices.DeleteFunc(s.SendPorts, func(p api.PortStatus) bool { return isOther(p.Name) })
	s.FormerSources = slices.DeleteFunc(s.FormerSources, func(l api.FormerSource) bool { return isOther(l.Location) })
	// A mistyped name must not look healthy. Without a quorum, the node may not know the deployment.
	if s.Cluster.Quorum && len(s.Hosts)+len(s.FormerSources) == 0 {
		return nil, api.NotFound("nothing is deployed in application %q; see `fairlead application list`", f.application)
	}
	return s, nil
}
