package planning

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

func TestHostRunsOnlyWhereItsPathsFit(t *testing.T) {
	s := &pb.State{Sessions: map[string]*pb.Session{
		"1": {Node: "old", Adapters: []*pb.AdapterInfo{{Name: "disk"}}}, // declares nothing
		"2": {Node: "win", Adapters: []*pb.AdapterInfo{{Name: "disk", Os: "windows", SendPaths: []string{"place"}}}},
	}}
	for _, c := range []struct {
		property, value string
		on              map[string]bool
	}{
		{"place", `C:\out`, map[string]bool{"win": true}},
		{"place", "/out", map[string]bool{"old": true}},
		{"place", "${env:OUT}", map[string]bool{"old": true, "win": true}},
		{"remote", "/out", map[string]bool{"old": true, "win": true}},
	} {
		d := &config.Deployment{
			Hosts:     map[string]config.Host{"h": {Clustered: true}},
			SendPorts: map[string]config.SendPort{"out": {Host: "h", Adapter: "disk", Endpoint: map[string]any{c.property: c.value}}},
		}
		cluster := Cluster(s, d.Groups(), func(string) string { return "" })
		for _, n := range cluster.Nodes {
			why, fits := placement.Refusal(n, cluster.Groups[0]), PathsFit(s, n.Adapters[0].OS, d.PathProperties()["h"])
			if want := c.on[n.Name]; (why == "") != want || fits != want {
				t.Errorf("%s: %s on %s: refusal %q, fits %t; want allowed: %t", c.property, c.value, n.Name, why, fits, want)
			}
		}
	}
}

func TestHostsWithTheSameAdapterGoToTheirOwnSystems(t *testing.T) {
	session := func(node, goos string) *pb.Session {
		return &pb.Session{Node: node, Adapters: []*pb.AdapterInfo{{Name: "disk", Os: goos, SendPaths: []string{"place"}}}}
	}
	s := &pb.State{Sessions: map[string]*pb.Session{"1": session("lin", "linux"), "2": session("win", "windows")}}
	d := &config.Deployment{
		Hosts: map[string]config.Host{"lin": {Clustered: true, PreferredOwners: []string{"win"}}, "win": {Clustered: true, PreferredOwners: []string{"lin"}}},
		SendPorts: map[string]config.SendPort{
			"a": {Host: "lin", Adapter: "disk", Endpoint: map[string]any{"place": "/out"}},
			"b": {Host: "win", Adapter: "disk", Endpoint: map[string]any{"place": `C:\out`}},
		},
	}
	got := placement.Place(Cluster(s, d.Groups(), func(string) string { return "" }))
	if len(got) != 2 || got[0].Node != got[0].Group || got[1].Node != got[1].Group {
		t.Errorf("got %+v, want each host on the node with its name", got)
	}
}
