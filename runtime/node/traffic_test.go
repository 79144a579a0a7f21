package node

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

const countedFlows = `
hosts: {edi: {clustered: true}}
receive_locations:
  orders: {host: edi, schedule: {every: 100ms}, to: [erp], @orders}}
  ticks: {host: edi, schedule: {every: 100ms}, track: none, delivery: at-least-once, to: [erp], @ticks}}
send_ports:
  erp: {host: edi, @out}}
`

// counted reports whether the status and every period agree on a node's counts.
func counted(ctx context.Context, n *Node, location, port string, each uint64) bool {
	s, err := n.Status(ctx)
	if err != nil || len(s.ReceiveLocations) != 2 || len(s.SendPorts) != 1 ||
		s.ReceiveLocations[0].Received != each || s.ReceiveLocations[1].Received != each || s.SendPorts[0].Sent != 2*each {
		return false
	}
	messages := func(t *api.Traffic, err error) (sum uint64) {
		if err == nil {
			for _, p := range t.Points {
				sum += p.Messages
			}
		}
		return sum
	}
	for _, period := range api.TrafficPeriods {
		if messages(n.backend.LocationTraffic(ctx, location, period)) != each || messages(n.backend.PortTraffic(ctx, port, period)) != 2*each {
			return false
		}
	}
	summary, err := n.backend.TrafficSummary(ctx)
	return err == nil && summary.Locations["ticks"].Day == each &&
		slices.ContainsFunc(summary.Links, func(l api.TrafficLink) bool { return l.Location == location && l.Port == port && l.PerMinute > 0 })
}

func TestTrafficSurvivesTakeoverRenameAndRestart(t *testing.T) {
	c := startTrays(t, 3)
	location, port, each := "orders", "erp", uint64(0)
	check := func(when string) {
		t.Helper()
		for _, n := range c.nodes {
			until(t, n.name+" has the counts "+when, func() bool { return counted(t.Context(), n, location, port, each) })
		}
	}
	pass := func(when string) {
		t.Helper()
		c.put("orders", 3)
		c.put("ticks", 3)
		each += 3
		check(when)
	}
	stop := func(n *Node) {
		t.Helper()
		if err := n.Stop(t.Context()); err != nil { // a busy machine can exceed the time limit for closing
			t.Logf("stop %s: %v", n.name, err)
		}
	}
	c.deploy(countedFlows)
	pass("at first")

	location, port = "purchases", "sap"
	c.deploy(strings.NewReplacer("orders:", "purchases:", "erp", "sap").Replace(countedFlows))
	pass("after the renames")

	// A rollback restores the old names, and is recorded as one.
	if _, err := c.nodes[0].backend.Restore(api.WithCaller(t.Context(), "anna"), 0, false); err != nil {
		t.Fatal(err)
	}
	location, port = "orders", "erp"
	check("after the rollback")
	if all, _ := c.nodes[0].backend.Deployments(t.Context()); len(all) != 3 || all[0].RollbackTo != 1 || all[0].By != "anna on node-a" || all[1].RollbackTo != 0 {
		t.Errorf("deployments are %+v, want a rollback to 1 by anna first", all)
	}

	var owner int
	until(t, "the host has an owner", func() bool {
		owner = slices.IndexFunc(c.nodes, func(n *Node) bool { return len(n.groups.Names()) > 0 })
		return owner >= 0
	})
	stopped := c.nodes[owner]
	stop(stopped)
	c.nodes = slices.Delete(c.nodes, owner, owner+1)
	pass("after the takeover")

	// The restarted node has its own counts on disk, and copies those that it missed.
	restarted, err := New(stopped.cfg)
	if err != nil {
		t.Fatal(err)
	}
	restarted.cfg.File.Cluster.Join = []string{c.nodes[0].cfg.File.Listen.Gossip}
	if err := restarted.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer stop(restarted)
	c.nodes = append(c.nodes, restarted)
	check("after the restart")
}
