package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// addBrokerBacklog adds a group for the messages that the broker counts and no other group does.
func addBrokerBacklog(st *api.LocationStatus, now time.Time) {
	b := st.Broker
	if b == nil {
		return
	}
	total := b.Count - st.Settling
	if b.OnlyUnfetched {
		total = b.Count + st.InFlight - st.Settling
	}
	countUndelivered(st)
	if total <= st.Undelivered {
		return
	}
	rest := api.Left{Code: reasons.AtBroker, Reason: "waiting at the broker", Count: total - st.Undelivered, Names: []string{}, Since: now.UTC()}
	if b.Since != nil {
		rest.Since = *b.Since
	}
	st.Left = append(slices.Clone(st.Left), rest)
	slices.SortStableFunc(st.Left, func(a, b api.Left) int { return a.Since.Compare(b.Since) })
}

// countWaiting sets how many messages wait for each port: those that were picked up for it, and those
// behind them at their sources.
func countWaiting(ports []api.PortStatus, locations []api.LocationStatus, d *config.Deployment) {
	waiting := map[string]int{}
	unknown := map[string]bool{}
	for i := range locations {
		l := &locations[i]
		next := slices.Clone(d.ReceiveLocations[l.Name].To)
		for port, n := range l.WaitingFor {
			waiting[port] += n
			if n == l.PickedUp && !slices.Contains(next, port) { // the port holds up the whole location
				next = append(next, port)
			}
		}
		for _, port := range next {
			waiting[port] += notPickedUp(l)
			unknown[port] = unknown[port] || l.BacklogUnknown && !l.Disabled
		}
	}
	for i := range ports {
		p := &ports[i]
		p.Waiting = waiting[p.Name]
		p.BacklogUnknown = unknown[p.Name]
		if p.Waiting == 0 { // a retry shows a backlog that no location counts
			p.Waiting = p.Retrying
		}
	}
}

// countSuspended sets how many suspended messages are meant for each port. renames maps former names to
// current ones.
func countSuspended(ports []api.PortStatus, u ledger.Undecided, renames map[string]string) {
	suspended := map[string]int{}
	for port, n := range u.SuspendedByPort() {
		suspended[cmp.Or(renames[port], port)] += n
	}
	for i := range ports {
		ports[i].Suspended = suspended[ports[i].Name]
	}
}

func notPickedUp(l *api.LocationStatus) int { return max(0, l.Undelivered-l.PickedUp) }

// mergeBacklogs combines the nodes' backlogs of a location that runs on each of them.
func mergeBacklogs(st *api.LocationStatus, nodes []api.LocationStatus) {
	st.Left, st.Broker, st.BacklogUnknown = nil, nil, true
	st.PickedUp, st.WaitingFor = 0, map[string]int{}
	for i := range nodes {
		one := &nodes[i]
		st.PickedUp += one.PickedUp
		for port, n := range one.WaitingFor {
			st.WaitingFor[port] += n
		}
		if one.Pushed { // each node holds other messages
			st.Left = mergeGroups(st.Left, one.Left)
		} else if len(one.Left) > len(st.Left) { // all nodes list the same items
			st.Left = one.Left
		}
		if one.Broker != nil && (st.BacklogUnknown || !one.BacklogUnknown && isYounger(one.Broker, st.Broker)) {
			st.Broker = one.Broker
		}
		st.BacklogUnknown = st.BacklogUnknown && one.BacklogUnknown
	}
}

// isYounger compares two estimates of one backlog's age. A node that gets few messages overestimates it.
func isYounger(a, b *apitypes.BrokerBacklog) bool {
	return b == nil || a.Since != nil && b.Since != nil && a.Since.After(*b.Since)
}

func mergeGroups(a, b []api.Left) (merged []api.Left) {
	all := slices.Concat(a, b)
	slices.SortStableFunc(all, func(x, y api.Left) int { return x.Since.Compare(y.Since) })
	for _, g := range all {
		i := slices.IndexFunc(merged, func(other api.Left) bool { return other.Code == g.Code && other.Reason == g.Reason })
		if i < 0 {
			merged = append(merged, g)
			continue
		}
		merged[i].Count += g.Count
		merged[i].Late = merged[i].Late || g.Late
	}
	return merged
}
