package flowgraph

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestFoldedKeepsUnhealthyEndpointsApart(t *testing.T) {
	d := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{"in": {}}}
	status := &api.Status{Cluster: api.ClusterStatus{Quorum: true}, ReceiveLocations: []api.LocationStatus{{Name: "in", State: "idle"}}}
	for _, row := range []string{"a", "b", "c", "d"} {
		d.Routes = append(d.Routes, config.Route{To: []string{"to-" + row}, Repetition: config.Repetition{NamePattern: "own-*"}})
		status.SendPorts = append(status.SendPorts, api.PortStatus{Name: "to-" + row, NamePattern: "to-*", Adapter: "as2", State: "ready", Waiting: 1, Down: row == "b"})
	}
	var got []string
	for _, e := range Build(Input{Deployment: d, Status: status}).Folded().Edges {
		got = append(got, fmt.Sprintf("%s > %s (%s), %d waiting", e.From.Title, e.To.Title, e.To.Detail, e.Waiting))
	}
	want := []string{"own-* > to-* (3 as2 ports), 3 waiting", "own-* > to-b (as2 port), 1 waiting", "in > own-* (4 routes), 0 waiting"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}
