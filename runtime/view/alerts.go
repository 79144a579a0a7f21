package view

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// alertFacts returns what alerts need to know beyond the status.
func (v *View) alertFacts(ctx context.Context, u ledger.Undecided) alerts.Facts {
	x := &items{v: v, records: map[string]*recordFacts{}} // notices have their own alerts
	inDoubt := sync.OnceValue(func() map[string][]string { return x.portsInDoubt(u) })
	calls := sync.OnceValue(func() map[string]map[string]int { return x.suspendedCalls(u) })
	facts := alerts.Facts{
		Zone:           alerts.ZoneFrom(ctx),
		Suspended:      x.newestFailures(u),
		Removed:        v.removedNodes(),
		PortsInDoubt:   func(location string) []string { return inDoubt()[location] },
		SuspendedCalls: func(location string) map[string]int { return calls()[location] },
	}
	if v.cfg.QueueUsers != nil {
		facts.QueueUsers = v.cfg.QueueUsers()
	}
	return facts
}

// newestFailures returns the newest suspended messages by location.
func (x *items) newestFailures(u ledger.Undecided) map[string][]alerts.Failure {
	failures := map[string][]alerts.Failure{}
	for _, i := range u.NewestSuspended(alerts.MaxFailures) {
		if m := x.message(i); !m.Former {
			m.Reason = strings.TrimSuffix(m.Reason, adviceGone) // an alert has its own action, and little room
			reason := health.ReasonOf(&m, time.Now()).Summary()
			failures[m.Location] = append(failures[m.Location], alerts.Failure{Name: m.Name, Reason: reason, At: m.Since})
		}
	}
	return failures
}

// portsInDoubt returns, by location, the pending ports of the messages that were resumed, or that
// an earlier owner may have sent.
func (x *items) portsInDoubt(u ledger.Undecided) map[string][]string {
	ports := map[string][]string{}
	for i := range u.OldestFirst() {
		if i.Fate.GetState() != pb.Fate_INTENDED {
			continue
		}
		r := x.record(i.Record)
		interrupted := i.Fate.GetEpoch() != r.epoch && i.Fate.HasUnconfirmedSend()
		if !interrupted && !i.Fate.GetRecall() {
			continue
		}
		for _, port := range i.Fate.AwaitedPorts() {
			if !slices.Contains(ports[r.name], port) {
				ports[r.name] = append(ports[r.name], port)
			}
		}
	}
	return ports
}

// suspendedCalls counts, by location and node, the suspended messages that need a node only for a stored response.
func (x *items) suspendedCalls(u ledger.Undecided) map[string]map[string]int {
	counts := map[string]map[string]int{}
	now := time.Now()
	for i := range u.OldestFirst() {
		if i.Fate.GetState() == pb.Fate_SUSPENDED && i.Fate.GetKeptOn() == "" {
			location := x.record(i.Record).name
			counts[location] = exchange.CountKept(counts[location], i.Fate, now)
		}
	}
	return counts
}

// removedNodes returns the set of nodes that an operator has removed.
func (v *View) removedNodes() map[string]bool {
	removed := map[string]bool{}
	v.cfg.Ledger.View(func(s *pb.State) {
		for name, n := range s.GetNodes() {
			removed[name] = n.GetOrder() == pb.SetNode_REMOVE
		}
	})
	return removed
}

// overloadedNodes returns the set of nodes that are quarantined only because of their load.
func overloadedNodes(s *pb.State, reports map[string]Report, now time.Time) map[string]bool {
	overloaded := map[string]bool{}
	for name := range reports {
		overloaded[name] = reports[name].Burden != "" && planning.Quarantined(s.GetNodes()[name], now) == ""
	}
	return overloaded
}

// transitions omits the nodes that are suspect for another reason, such as a connection error.
func transitions(nodes []api.NodeStatus, reports map[string]Report) map[string]string {
	phases := map[string]string{}
	for _, n := range nodes {
		if r := reports[n.Name]; n.State != "suspect" || n.Reason == reasonUnregistered || n.Reason == r.Unfit {
			phases[n.Name] = r.Transition
		}
	}
	return phases
}

// maintenanceGrace is how long a node may be drained or cordoned before that is notified.
const maintenanceGrace = time.Hour

// stopsOf returns the objects that an operator has stopped. d may be nil.
func stopsOf(s *pb.State, d *config.Deployment) map[[2]string]alerts.Stop {
	stops := map[[2]string]alerts.Stop{}
	add := func(kind, name string, atMs int64, grace time.Duration) {
		stops[[2]string{kind, name}] = alerts.Stop{At: time.UnixMilli(atMs), Grace: grace}
	}
	for name, n := range s.GetNodes() {
		if n.GetOrder() == pb.SetNode_DRAIN || n.GetOrder() == pb.SetNode_PAUSE {
			add("node", name, n.GetOrderAtMs(), maintenanceGrace)
		}
	}
	if d == nil {
		return stops
	}
	byLocation := map[string]time.Duration{}
	shortest := map[string]time.Duration{} // by application
	for name, l := range d.ReceiveLocations {
		if after := time.Duration(l.Attention); l.Enabled && after > 0 {
			application := appname.Of(name)
			byLocation[name] = after
			shortest[application] = min(after, cmp.Or(shortest[application], after))
		}
	}
	for name, atMs := range s.GetStoppedLocations() {
		add("location", name, atMs, byLocation[name])
	}
	for name, atMs := range s.GetStoppedPorts() {
		add("port", name, atMs, shortest[appname.Of(name)])
	}
	for name, h := range s.GetHosts() {
		if h.GetStopped() {
			add("host", name, h.GetAtMs(), shortest[appname.Of(name)])
		}
	}
	return stops
}

// recordedAlerts returns the alerts that are open in the ledger, and not acknowledged.
func (v *View) recordedAlerts() (open []apitypes.Attention) {
	v.cfg.Ledger.View(func(s *pb.State) {
		acknowledged := acknowledgments(s)
		for _, c := range s.GetConcerns() {
			if c.GetEndedMs() == 0 && acknowledged[c.GetKey()].UnixMilli() < c.GetSinceMs() {
				open = append(open, apitypes.Attention{
					Key: c.GetKey(), Kind: c.GetKind(), Name: c.GetName(), Type: c.GetType(), Text: c.GetText(),
					Applications: apitypes.AudienceOf(c.GetApplications()...),
				})
			}
		}
	})
	slices.SortFunc(open, func(a, b apitypes.Attention) int { return cmp.Compare(a.Key, b.Key) })
	return open
}
