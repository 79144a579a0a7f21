package groups

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// idleProcess is an adapter process that does nothing until it is killed.
type idleProcess struct {
	host.Process
	reconfigurable bool
}

func (p idleProcess) Ready() *adapterpb.Ready {
	return &adapterpb.Ready{Reconfigurable: p.reconfigurable}
}
func (idleProcess) Done() <-chan struct{} { return nil }
func (idleProcess) Renew(bootclock.Time)  {}
func (idleProcess) Kill() error           { return nil }
func (idleProcess) PID() int              { return 1 }

type endlessLease struct{}

func (endlessLease) Deadline() bootclock.Time  { return 0 }
func (endlessLease) Extended() <-chan struct{} { return nil }

// planWith has a current adapter and an older one that cannot close single endpoints. Location
// claims reads its files through location files.
func planWith(changed string, memory int64) *plan {
	g := &planning.Group{}
	h := planning.Host{Name: "h", Memory: memory, Endpoints: map[string][]host.Endpoint{}}
	for adapter, names := range map[string][]string{"current": {"a", "files", "port"}, "older": {"b", "claims", "old-port"}} {
		for i, name := range names {
			e := host.Endpoint{Name: name, Receive: i < 2, Fingerprint: name}
			if name == changed {
				e.Fingerprint += " changed"
			}
			h.Endpoints[adapter] = append(h.Endpoints[adapter], e)
			if e.Receive {
				g.Locations = append(g.Locations, exchange.Location{Name: name, Claims: map[string]string{"claims": "files"}[name]})
			}
		}
	}
	g.Hosts = []planning.Host{h}
	return newPlan(g, 0)
}

func runningBy(t *testing.T, p *plan) *group {
	g := &group{handlers: map[handlerID]*runningHandler{}, locations: map[string]*runningLocation{}}
	for name, l := range p.locations {
		g.locations[name] = &runningLocation{plannedLocation: l}
	}
	for id, spec := range p.handlers {
		h := host.Start(host.Config{Ports: exchange.NewPorts(), Lease: endlessLease{}, Log: slog.New(slog.DiscardHandler), Handlers: []host.Handler{{
			Adapter: id.adapter,
			Start: func(context.Context, []host.Endpoint, func(*adapterpb.FromAdapter)) (host.Process, error) {
				return idleProcess{reconfigurable: id.adapter == "current"}, nil
			},
			Resolve: func(context.Context, host.Endpoint) (*adapterpb.Endpoint, error) { return &adapterpb.Endpoint{}, nil },
		}}})
		t.Cleanup(func() { _ = h.Kill() })
		g.handlers[id] = &runningHandler{Host: h, id: id, process: spec.Process(id.adapter), endpoints: spec.Endpoints[id.adapter]}
	}
	synctest.Wait()
	return g
}

func TestOnlyARemovedAddressRestartsListeners(t *testing.T) {
	one, two := config.Address{IP: "192.0.2.50"}, config.Address{IP: "192.0.2.51"}
	for _, c := range []struct {
		addresses []config.Address
		want      []string
	}{
		{addresses: []config.Address{one}},
		{addresses: []config.Address{two, one}},
		{addresses: []config.Address{two}, want: []string{"a"}},
		{want: []string{"a"}},
	} {
		race.Synctest(t, func(t *testing.T) {
			old, next := planWith("", 0), planWith("", 0)
			old.listeners, old.addresses, next.addresses = map[string][]string{"h": {"a"}}, []config.Address{one}, c.addresses
			g := runningBy(t, old)
			g.plan = old
			marked := g.markListenersForDrain(next)
			if got := g.restartsFor(next).locationNames(); !slices.Equal(got, c.want) || marked != (c.want != nil) {
				t.Errorf("addresses %v: restarts %q (%v), want %q", c.addresses, got, marked, c.want)
			}
		})
	}
}

func TestRestartsForChange(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		g := runningBy(t, planWith("", 0))
		for _, c := range []struct {
			changed             string
			memory              int64
			locations, adapters []string
		}{
			{changed: ""},
			{changed: "port"},
			{changed: "a", locations: []string{"a"}},
			{changed: "b", locations: []string{"b", "claims"}, adapters: []string{"older"}},
			{changed: "old-port", locations: []string{"b", "claims"}, adapters: []string{"older"}},
			{changed: "files", locations: []string{"b", "claims", "files"}, adapters: []string{"older"}},
			{memory: 1 << 30, locations: []string{"a", "b", "claims", "files"}, adapters: []string{"current", "older"}},
		} {
			r := g.restartsFor(planWith(c.changed, c.memory))
			var adapters []string
			for id := range r.handlers {
				adapters = append(adapters, id.adapter)
			}
			if slices.Sort(adapters); !slices.Equal(r.locationNames(), c.locations) || !slices.Equal(adapters, c.adapters) {
				t.Errorf("%+v: restarts locations %q and adapters %q", c, r.locationNames(), adapters)
			}
		}
	})
}

func TestListenerRestartsAloneUnlessItDependsOnAnotherChange(t *testing.T) {
	listening := func(p *plan) *plan {
		for name, l := range p.locations {
			l.Listens = name == "a" || name == "b"
			p.locations[name] = l
		}
		p.Ports = map[string]exchange.PortPolicy{"port": {}, "old-port": {}}
		p.PortFingerprints = map[string]string{}
		p.portsOf = func(string) []string { return []string{"port"} }
		return p
	}
	moved := map[handlerID][]processes.ListenPath{{"h", "current"}: {{Location: "a", Path: "/new"}}}
	for name, c := range map[string]struct {
		location string
		also     func(*plan)
		want     bool
	}{
		"nothing else":     {"a", func(*plan) {}, true},
		"another port":     {"a", func(p *plan) { p.PortFingerprints["old-port"] = "new" }, true},
		"its port":         {"a", func(p *plan) { p.PortFingerprints["port"] = "new" }, false},
		"its path":         {"a", func(p *plan) { p.listenPaths = moved }, false},
		"floating address": {"a", func(p *plan) { p.addresses = []config.Address{{IP: "192.0.2.50"}} }, false},
		"removed":          {"a", func(p *plan) { delete(p.locations, "a") }, false},
		"its process":      {"b", func(*plan) {}, false},
		"not a listener":   {"files", func(*plan) {}, false},
	} {
		race.Synctest(t, func(t *testing.T) {
			old := listening(planWith("", 0))
			g := runningBy(t, old)
			g.plan = old
			next := listening(planWith(c.location, 0))
			c.also(next)
			if got := g.independentListeners(g.restartsFor(next), next); (len(got) > 0) != c.want {
				t.Errorf("%s: the independent listeners are %q", name, got)
			}
		})
	}
}
