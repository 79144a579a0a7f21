package main

import (
	"fmt"

	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// foldLocations sums up the healthy locations that one entry of a deployment repeats for a table's rows.
func foldLocations(s *api.Status) []api.LocationStatus {
	x := health.NewIndex(s)
	return fold(s.ReceiveLocations, func(l *api.LocationStatus) foldKey {
		if !x.Location(l).IsHealthy() || l.Note != "" {
			return foldKey{}
		}
		return foldKey{l.NamePattern, l.Host, l.Adapter}
	}, func(name string, all []api.LocationStatus) api.LocationStatus {
		first := all[0]
		sum := api.LocationStatus{Name: name, Host: first.Host, Adapter: first.Adapter, Node: first.Node, Nodes: first.Nodes, State: "idle"}
		for _, l := range all {
			if l.State != "idle" {
				sum.State = l.State
			}
			sum.Received += l.Received
			sum.InFlight += l.InFlight
			sum.Undelivered += l.Undelivered
			sum.BacklogUnknown = sum.BacklogUnknown || l.BacklogUnknown
		}
		return sum
	})
}

// foldPorts is like foldLocations.
func foldPorts(s *api.Status) []api.PortStatus {
	x := health.NewIndex(s)
	return fold(s.SendPorts, func(p *api.PortStatus) foldKey {
		if !x.Port(p).IsHealthy() || p.LastError != "" {
			return foldKey{}
		}
		return foldKey{p.NamePattern, p.Host, p.Adapter}
	}, func(name string, all []api.PortStatus) api.PortStatus {
		first := all[0]
		sum := api.PortStatus{Name: name, Host: first.Host, Adapter: first.Adapter, State: first.State}
		for _, p := range all {
			sum.Sent += p.Sent
			sum.Retrying += p.Retrying
			sum.Waiting += p.Waiting
			sum.BacklogUnknown = sum.BacklogUnknown || p.BacklogUnknown
		}
		return sum
	})
}

// foldKey is equal for the endpoints that share a line. An endpoint without a pattern has its own.
type foldKey struct{ pattern, host, adapter string }

// fold replaces the endpoints that share a key with their sum, at the place of the first.
func fold[T any](endpoints []T, keyOf func(*T) foldKey, sum func(name string, all []T) T) (lines []T) {
	keys := make([]foldKey, len(endpoints))
	groups := map[foldKey][]T{}
	for i := range endpoints {
		keys[i] = keyOf(&endpoints[i])
		groups[keys[i]] = append(groups[keys[i]], endpoints[i])
	}
	for i, key := range keys {
		switch group := groups[key]; {
		case key.pattern == "" || len(group) == 1:
			lines = append(lines, endpoints[i])
		case group != nil:
			// The name is one word, because scripts split lines at spaces.
			lines = append(lines, sum(fmt.Sprintf("%s(%d)", key.pattern, len(group)), group))
			delete(groups, key)
		}
	}
	return lines
}
