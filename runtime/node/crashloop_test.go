package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestAdapterThatCrashesOnEveryNodeLeavesItsHostRunning(t *testing.T) {
	t.Parallel()
	dirs := []string{withAdapter(t, "tray"), withAdapter(t, "ring")}
	c := &trays{t: t, root: t.TempDir()}
	c.nodes = startPrepared(t, func(n *Node) { n.cfg.File.Node.AdapterDirs = dirs }, longLease, longLease)
	until(t, "every node has a lease", func() bool {
		return !slices.ContainsFunc(c.nodes, func(n *Node) bool { return !n.leaseHolder.Lease().Valid() })
	})
	deploy := func(tag string) {
		c.deploy(fmt.Sprintf(`
hosts: {h: {clustered: true, restart: {max: 0}}}
receive_locations:
  bad: {host: h, adapter: ring, endpoint: {root: %q, name: b, tag: %s}, schedule: {every: 100ms}, to: [out]}
  good: {host: h, @g}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: h, @out}}
`, c.root, tag))
	}
	var s *api.Status
	await := func(what string, holds func() bool) {
		until(t, what, func() bool {
			var err error
			s, err = c.nodes[0].backend.Status(t.Context())
			return err == nil && holds()
		})
	}
	alerted := func() bool {
		return slices.ContainsFunc(s.Attention, func(a api.Attention) bool { return strings.Contains(a.Text, "adapter ring restarts") })
	}

	deploy("crashes")
	await("only the adapter is down on the second node", func() bool {
		h := s.Hosts[0]
		restarted := slices.ContainsFunc(h.Handlers, func(d api.HandlerStatus) bool { return d.Restarts > 0 })
		stayed := h.Failures == 1 && restarted
		return stayed && alerted() && s.SendPorts[0].State == "ready"
	})
	epoch := s.Hosts[0].Epoch
	c.passes("g", "out")
	until(t, "the owner reports the group as failed", func() bool {
		return slices.ContainsFunc(c.nodes, func(n *Node) bool { return len(n.report().FailedGroups) == 1 })
	})

	deploy("fixed")
	c.passes("b", "out")
	await("the host is running", func() bool { return s.Hosts[0].State == "running" })
	if got := s.Hosts[0].Epoch; got != epoch {
		t.Errorf("epoch %d, want %d: the host has moved beyond its failover limit", got, epoch)
	}
}

func TestCrashingUpgradeDoesNotMoveItsHost(t *testing.T) {
	good, bad := newBuild(t, "tray", "/1"), newBuild(t, "tray", "crashes")
	c := startStores(t, t.TempDir(), true, true)
	c.push(good)
	c.push(bad)
	c.deploy(good.pin() + pinnedTrays)
	c.stamped("/1")
	c.deploy(bad.pin() + pinnedTrays)
	var h *api.HostStatus
	until(t, "the adapter is beyond its restart limit", func() bool {
		var err error
		h, err = c.nodes[0].backend.Host(t.Context(), "intake")
		return err == nil && len(h.Handlers) == 1 && h.Handlers[0].Restarts >= 2
	})
	if h.Failures > 0 {
		t.Errorf("the host has failed over: %s", h.Reason)
	}
	c.deploy(good.pin() + pinnedTrays)
	c.stamped("/1")
}
