package flowgraph

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestRoutesConnectOnlyTheirOwnApplication(t *testing.T) {
	d, status := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{}}, &api.Status{}
	for _, prefix := range []string{"", "hr."} {
		d.ReceiveLocations[prefix+"in"] = config.ReceiveLocation{}
		d.Routes = append(d.Routes, config.Route{To: []string{prefix + "out"}})
		status.ReceiveLocations = append(status.ReceiveLocations, api.LocationStatus{Name: prefix + "in"})
	}
	if g := Build(Input{Deployment: d, Status: status}); len(g.Edges) != 2 {
		t.Errorf("got %d edges, want one from each location to its own route", len(g.Edges))
	}
}
