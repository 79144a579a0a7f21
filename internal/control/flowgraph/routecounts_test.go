package flowgraph

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestRouteShowsOnlyItsOwnNumbers(t *testing.T) {
	const condition = `context["file.name"].endsWith(".credit")`
	toX := config.Route{Name: "r", When: condition, To: []string{"x"}}
	toY := config.Route{Name: "s", When: condition, To: []string{"y"}}
	for name, c := range map[string]struct {
		routes           []config.Route
		failedTo, backup string
		want, wantByHost string
	}{
		"ports of their own": {
			routes: []config.Route{toX, toY},
			want:   "in>r 5/min, in>s 2/min, r>x 5/min 7 waiting, s>y 2/min", wantByHost: "h>routes 7/min, routes>h 7/min 7 waiting",
		},
		"two routes to one port": {
			routes: []config.Route{toX, {Name: "s", When: condition, To: []string{"x", "y"}}},
			want:   "in>r, in>s 2/min, r>x, s>x, s>y 2/min", wantByHost: "h>routes, routes>h",
		},
		"a route for another location": {
			routes: []config.Route{toX, {Name: "typo", When: `location == "inn"`, To: []string{"x"}}},
			want:   "in>r 5/min, r>x 5/min, typo>x", wantByHost: "h>routes 5/min, routes>h 5/min",
		},
		"a failed_to port": {routes: []config.Route{toX}, failedTo: "x", want: "in>r, in>x failed, r>x"},
		"a backup port":    {routes: []config.Route{toX}, backup: "x", want: "in>r, r>x, y>x backup"},
	} {
		in := inputOf(config.Deployment{
			ReceiveLocations: map[string]config.ReceiveLocation{"in": {Host: "h", FailedTo: c.failedTo}},
			SendPorts:        map[string]config.SendPort{"x": {Host: "h"}, "y": {Host: "h", Backup: c.backup}},
			Routes:           c.routes,
		})
		in.Status.SendPorts[0].Waiting = 7
		in.Traffic = &apitypes.TrafficSummary{Links: []apitypes.TrafficLink{{Location: "in", Port: "x", PerMinute: 5}, {Location: "in", Port: "y", PerMinute: 2}}}
		g := Build(in)
		if got := edgesOf(g); got != c.want {
			t.Errorf("%s: got  %s\nwant %s", name, got, c.want)
		}
		if got := edgesOf(g.ByHost()); c.wantByHost != "" && got != c.wantByHost {
			t.Errorf("%s, by host: got  %s\nwant %s", name, got, c.wantByHost)
		}
	}
}
