package flowgraph

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestLabelsOfCrossingEdges(t *testing.T) {
	both := config.ReceiveLocation{To: []string{"x", "y"}}
	in := inputOf(config.Deployment{
		ReceiveLocations: map[string]config.ReceiveLocation{"a": both, "b": both},
		SendPorts:        map[string]config.SendPort{"x": {}, "y": {}},
	})
	in.Status.SendPorts[0].Waiting = 40
	in.Status.SendPorts[1].Waiting = 1
	in.Traffic = &apitypes.TrafficSummary{}
	for i, location := range []string{"a", "b"} {
		in.Status.ReceiveLocations[i].Undelivered = 20
		for _, port := range both.To {
			in.Traffic.Links = append(in.Traffic.Links, apitypes.TrafficLink{Location: location, Port: port, PerMinute: 30})
		}
	}
	labels := Build(in).Flows()[0].labels
	if len(labels) != 4 {
		t.Errorf("got %d labels, want 4", len(labels))
	}
	for i, l := range labels {
		if slices.ContainsFunc(labels[:i], l.overlaps) {
			t.Errorf("the label from %s to %s covers another", l.From.Name, l.To.Name)
		}
		if l.To.Name == "y" && l.Waiting != 1 {
			t.Errorf("got %d waiting on an edge to y, want the port's 1", l.Waiting)
		}
	}
}
