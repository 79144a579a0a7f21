package web

import (
	"context"
	"html/template"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/flowgraph"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/internal/control/tablerows"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func (r *request) locationRow(l *api.LocationStatus) row[api.LocationStatus] {
	return row[api.LocationStatus]{l, r.health.Location(l), r.locationActions(l), recentTraffic(r.traffic().Locations[l.Name]), r.health.Owner(l.Host)}
}

func (r *request) portRow(p *api.PortStatus) row[api.PortStatus] {
	return row[api.PortStatus]{p, r.health.Port(p), r.portActions(p), recentTraffic(r.traffic().Ports[p.Name]), r.health.Owner(p.Host)}
}

func locationsPage(r *request) (string, any, error) {
	return "Receive locations", listOf(r, r.status.ReceiveLocations, r.locationRow, func(l *api.LocationStatus) []string {
		return []string{l.Name, l.Adapter, l.State, l.Host, l.LastError, l.LastItem, l.Source, l.Description, l.NamePattern}
	}), nil
}

func portsPage(r *request) (string, any, error) {
	return "Send ports", listOf(r, r.status.SendPorts, r.portRow, func(p *api.PortStatus) []string {
		return []string{p.Name, p.Adapter, p.State, p.Host, p.LastError, p.Description, p.NamePattern}
	}), nil
}

// endpointView is the page of a location or port.
type endpointView[T any] struct {
	row[T]

	Alerts []alert
	Flows  []template.HTML
	Charts trafficView
	Export exportForm
	// Properties are the adapter's, and Settings are the others.
	Properties, Settings []setting
	Processing           processingView
	Batches              *batchesView
	Counters             []*apitypes.Counter
	// BatchPort is the port whose batch section defines this endpoint, or "".
	BatchPort string
	// Entry is the path of the editor's page, below /edit.
	Entry string
	// Row is the key of the endpoint's row, if it is repeated.
	Row string
}

type locationView struct {
	endpointView[api.LocationStatus]

	Schedule config.Schedule
	// Release is set while the location is held and the user may release it.
	Release        *api.ReleasePreview
	ReleaseActions []action
}

func locationPage(r *request) (string, any, error) {
	l, err := named(r, "receive location", r.status.ReceiveLocations, func(l *api.LocationStatus) string { return l.Name })
	if err != nil {
		return "", nil, err
	}
	deployed := r.deployment().ReceiveLocations[l.Name]
	v := locationView{Schedule: deployed.Schedule, endpointView: endpointView[api.LocationStatus]{
		row: r.locationRow(l), Alerts: r.alerts(r.health.Alerts("location", l.Name)),
		Flows:  r.diagram(flowgraph.Filter{Focus: flowgraph.Location + "/" + l.Name}),
		Charts: r.charts("location", l.Name, l.Host),
		Export: r.exportFormOf("location", l.Name),
	}}
	v.Properties, v.Settings = settingsOf(deployed.Endpoint), settingsOf(deployed, "description", "name_pattern", "endpoint", "steps")
	v.Processing = processingOf(deployed.Steps, deployed.FailedTo)
	v.BatchPort = r.deployment().BatchPortOf(l.Name, true)
	v.Entry = entryOf("location", l.Name, l.NamePattern, v.BatchPort)
	v.Row = tablerows.KeyOf(l.Name, l.NamePattern)
	v.Processing.FailsPart = deployed.OnBadPart == "fail_part"
	if l.State == "stopped" && !l.Stopped && l.LastError != "" && r.mayOperate(l.Host, l.Name) {
		v.Release = extra(r, func(b api.ReleasePreviewer, ctx context.Context) (*api.ReleasePreview, error) {
			return b.PreviewRelease(ctx, l.Name)
		})
		v.ReleaseActions = []action{
			command("Send them", "releaseAsNew", l.Name).asking("Send all items at the source? Some may already have been delivered."),
			command("Treat them as delivered", "releaseAsDelivered", l.Name).dangerous().
				asking("Treat every item now at the source as delivered? They are not sent. If the location removes items after delivery, they are suspended instead."),
		}
	}
	return l.Name, v, nil
}

func portPage(r *request) (string, any, error) {
	p, err := named(r, "send port", r.status.SendPorts, func(p *api.PortStatus) string { return p.Name })
	if err != nil {
		return "", nil, err
	}
	deployed := r.deployment().SendPorts[p.Name]
	v := endpointView[api.PortStatus]{
		row: r.portRow(p), Alerts: r.alerts(r.health.Alerts("port", p.Name)),
		Flows:      r.diagram(flowgraph.Filter{Focus: flowgraph.Port + "/" + p.Name}),
		Charts:     r.charts("port", p.Name, p.Host),
		Export:     r.exportFormOf("port", p.Name),
		Properties: settingsOf(deployed.Endpoint), Settings: settingsOf(deployed, "description", "name_pattern", "endpoint", "steps", "response_steps", "batch"),
		Batches: r.batchesOf(p), BatchPort: r.deployment().BatchPortOf(p.Name, false),
		Counters:   r.counters(deployed.Counters),
		Processing: processingOfPort(deployed),
	}
	v.Entry = entryOf("port", p.Name, p.NamePattern, v.BatchPort)
	v.Row = tablerows.KeyOf(p.Name, p.NamePattern)
	return p.Name, v, nil
}

// entryOf returns the path of the entry in the file that defines an endpoint.
func entryOf(kind, name, pattern, batchPort string) string {
	if batchPort != "" {
		kind, name = "port", batchPort
	}
	if original, _, isRepeated := strings.Cut(pattern, "-*"); isRepeated {
		name = original
	}
	return pathOf(kind, name)
}

// member is a location or port on the page of its host, or of its table's row.
type member struct {
	Kind, Name, Adapter string
	Health              health.Health
	Traffic             recentTraffic
	Actions             []action
}

// members returns the locations and ports that a function selects.
func (r *request) members(selects func(kind, name, host string) bool) (all []member) {
	for i, l := range r.status.ReceiveLocations {
		if selects("location", l.Name, l.Host) {
			row := r.locationRow(&r.status.ReceiveLocations[i])
			all = append(all, member{"location", l.Name, l.Adapter, row.Health, row.Traffic, row.Actions})
		}
	}
	for i, p := range r.status.SendPorts {
		if selects("port", p.Name, p.Host) {
			row := r.portRow(&r.status.SendPorts[i])
			all = append(all, member{"port", p.Name, p.Adapter, row.Health, row.Traffic, row.Actions})
		}
	}
	return all
}
