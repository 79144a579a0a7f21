package view

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// alertFacts returns what alerts need to know beyond the status.
func (v *View) alertFacts(ctx context.Context, u ledger.Undecided) alerts.Facts {
	x := &items{v: v, records: map[string]*recordFacts{}} // notices have their own alerts
	inDoubt := sync.OnceValue(func() map[string][]string { return x.portsInDoubt(u) })
	facts := alerts.Facts{
		Zone:         alerts.ZoneFrom(ctx),
		Suspended:    x.newestFailures(u),
		Removed:      v.removedNodes(),
		PortsInDoubt: func(location string) []string { return inDoubt()[location] },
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
