package view

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/schedule"
	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// Location implements api.Exchange.
func (v *View) Location(ctx context.Context, name string) (*api.LocationStatus, error) {
	s, err := v.Status(ctx)
	if err != nil {
		return nil, err
	}
	for i := range s.ReceiveLocations {
		if s.ReceiveLocations[i].Name == name {
			return &s.ReceiveLocations[i], nil
		}
	}
	return nil, api.NotFound("no receive location %q in the deployment", name)
}

// Port implements api.Exchange.
func (v *View) Port(ctx context.Context, name string) (*api.PortStatus, error) {
	s, err := v.Status(ctx)
	if err != nil {
		return nil, err
	}
	for i := range s.SendPorts {
		if s.SendPorts[i].Name == name {
			return &s.SendPorts[i], nil
		}
	}
	return nil, api.NotFound("no send port %q in the deployment", name)
}

func locationStatuses(state *pb.State, plan *deployed.Version, reports map[string]Report, u ledger.Undecided, kept map[string]map[string]int) []api.LocationStatus {
	list, now, d := []api.LocationStatus{}, time.Now(), plan.Deployment
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l, record := d.ReceiveLocations[name], ledger.RecordOf(state, name)
		owner := state.GetGroups()[d.GroupOf(l.Host)].GetOwner()
		st, runs := reports[owner].Locations[name]
		if d.IsShared(name) {
			st, runs = sharedStatus(name, reports, u.Of(record))
		}
		if !runs {
			st = api.LocationStatus{State: "stopped", BacklogUnknown: true, Suspended: u.Of(record).Suspended, InDoubt: u.Of(record).Intended, KeptOn: kept[record]}
		}
		st.KeptOn = addKept(st.KeptOn, record, reports)
		st.Name, st.Host, st.Adapter, st.Disabled = name, l.Host, l.Adapter, !l.Enabled
		st.Description, st.NamePattern = l.Description, l.NamePattern
		st.Table = appname.Qualify(appname.Of(name), l.ForEach)
		st.Stopped = planning.EndpointStopped(state, name, true)
		st.Warning, st.WarningCodes = warningOf(reports, name, true)
		st.Source = state.GetRecords()[record].GetSource()
		st.Position = state.GetRecords()[record].GetCheckpoint().GetPosition()
		if w, _, err := l.Schedule.Times(); err == nil {
			st.Window = windowText(w, now)
		}
		countBacklog(&st, u.Of(record), now)
		markOverdueItems(&st, l, d.SendPorts, state.GetRecords()[record].GetTakenMs() != 0, now)
		clearRecentListing(&st, l, now)
		if l.Enabled && !st.Stopped {
			st.Expected = checkExpectations(plan.Expected()[name], state.GetExpecting()[name], now)
		}
		list = append(list, st)
	}
	return list
}

// formerSources returns the sources that still have undelivered items but that no deployed
// location reads. No node processes these items. It also returns their folders.
func formerSources(state *pb.State, u ledger.Undecided) ([]api.FormerSource, map[api.FormerSource]string) {
	folders := map[api.FormerSource]string{}
	list := []api.FormerSource{}
	for _, record := range slices.Sorted(maps.Keys(state.GetRecords())) {
		location, former := ledger.LocationOf(state, record)
		if !former {
			continue
		}
		if left := u.Of(record); left != (ledger.Tally{}) {
			f := api.FormerSource{Location: location, Source: state.GetRecords()[record].GetSource(), Undelivered: left.Intended + left.Suspended, Suspended: left.Suspended}
			list = append(list, f)
			folders[f] = state.GetRecords()[record].GetFolder()
		}
	}
	return list, folders
}

// portState returns a port's state. runs is true if its adapter is running on any node.
func portState(st *api.PortStatus, p config.SendPort, runs bool, now time.Time) string {
	w, err := p.Hours()
	switch {
	case !runs, st.Stopped:
		return "stopped"
	case st.Down:
		return "backing-off"
	case err == nil && w != nil:
		if open, _ := w.At(now); !open {
			return "outside-window"
		}
	}
	return "ready"
}

func (v *View) portStatuses(state *pb.State, d *config.Deployment, reports map[string]Report, lastSent map[string]time.Time) []api.PortStatus {
	list := []api.PortStatus{}
	counters := counterStatuses(state)
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		p := d.SendPorts[name]
		st := api.PortStatus{Name: name, Host: p.Host, Adapter: p.Adapter, Description: p.Description, NamePattern: p.NamePattern}
		st.Table = appname.Qualify(appname.Of(name), p.ForEach)
		for _, node := range slices.Sorted(maps.Keys(reports)) {
			st = addPort(st, reports[node].Ports[name])
		}
		st.LastSent = api.Time(lastSent[name])
		continueOutage(&st, state.GetConcerns()[alerts.PortOutageKey(name)])
		st.Stopped, st.Rate = planning.EndpointStopped(state, name, false), p.Rate
		if w, err := p.Hours(); err == nil {
			st.Window = windowText(w, time.Now())
			st.RetryAt = retryWithin(w, st.RetryAt, time.Now())
		}
		runs := false
		for _, node := range slices.Sorted(maps.Keys(reports)) {
			if st.LastError == "" {
				st.Note = reports[node].PortNotes[name]
				st.LastError = st.Note
			}
			h, ok := reports[node].Hosts[p.Host]
			down := slices.ContainsFunc(h.Handlers, func(d api.HandlerStatus) bool { return d.Adapter == p.Adapter && d.State != "running" })
			runs = runs || ok && !down
		}
		st.Warning, st.WarningCodes = warningOf(reports, name, false)
		if len(p.Counters) > 0 {
			st.Numbering = counterList(counters, p.Counters)
		}
		v.addRecentNotices(&st, state, p, time.Now())
		st.State = portState(&st, p, runs, time.Now())
		noteUntested(&st)
		list = append(list, st)
	}
	return list
}

// continueOutage combines the nodes' view of a port with the ledger's record of its outage, which
// outlasts restarts and failovers. The record may be nil.
func continueOutage(st *api.PortStatus, recorded *pb.Concern) {
	open := recorded != nil && recorded.GetEndedMs() == 0
	tried := st.Sent > 0 || st.Down // by any host
	st.Untested = st.Untested && open && !tried && !hasJustRecovered(st, recorded)
	if open && st.DownSince != nil {
		st.DownSince = earlier(st.DownSince, api.Time(time.UnixMilli(recorded.GetSinceMs())))
	}
}

// resolvingTime covers the delay between a recovery and the end of its alert, even across a change of leader.
const resolvingTime = 2 * time.Minute

// hasJustRecovered reports whether a delivery has ended an outage whose record is still open. If the record
// outlasts resolvingTime, the port has failed again.
func hasJustRecovered(st *api.PortStatus, recorded *pb.Concern) bool {
	return st.LastSent != nil && st.LastSent.UnixMilli() > recorded.GetSinceMs() && time.Since(*st.LastSent) < resolvingTime
}

// noteUntested keeps an idle port with an open outage from looking healthy.
func noteUntested(st *api.PortStatus) {
	idle := st.State == "outside-window" || st.State != "stopped" && st.Retrying == 0
	if st.Untested && idle && st.LastError == "" {
		st.LastError = "it was failing before a restart or failover, and has not been seen to work since"
	}
}

// addPort adds one node's or exchange's port status to a total.
func addPort(sum, one api.PortStatus) api.PortStatus {
	sum.Sent += one.Sent
	sum.Untested = sum.Untested || one.Untested
	sum.Refused += one.Refused
	if one.RefusedAt.After(sum.RefusedAt) {
		sum.RefusedAt = one.RefusedAt
	}
	sum.Resent += one.Resent
	sum.Retrying += one.Retrying
	sum.RetryError = cmp.Or(sum.RetryError, one.RetryError)
	if sum.LastError == "" {
		sum.LastError = one.LastError
		sum.ErrorCode = one.ErrorCode
	}
	sum.Down = sum.Down || one.Down
	sum.Steps = worseSteps(sum.Steps, one.Steps)
	sum.DownSince, sum.RetryAt = earlier(sum.DownSince, one.DownSince), earlier(sum.RetryAt, one.RetryAt)
	return sum
}

// retryWithin postpones a retry until the port's window opens. The window and the retry may be nil.
func retryWithin(w *schedule.Window, retry *time.Time, now time.Time) *time.Time {
	if w == nil || retry == nil {
		return retry
	}
	earliest := now
	if retry.After(now) {
		earliest = *retry
	}
	if open, opens := w.At(earliest); !open {
		return api.Time(opens)
	}
	return retry
}

// windowText describes when a service window next opens or closes. It returns "" for a nil window.
func windowText(w *schedule.Window, now time.Time) string {
	if w == nil {
		return ""
	}
	open, change := w.At(now)
	what := "opens"
	if open {
		what = "closes"
	}
	if change.IsZero() {
		return w.String()
	}
	layout := "Mon 15:04"
	if change.Sub(now) > 7*24*time.Hour {
		layout = "Mon Jan 2 15:04"
	}
	return fmt.Sprintf("%s on %s (%s)", what, change.In(w.Zone()).Format(layout), w.Zone())
}

func earlier(a, b *time.Time) *time.Time {
	if a == nil || b != nil && b.Before(*a) {
		return b
	}
	return a
}

// keptOf counts, by record and node, the items whose content is no longer at their source.
func keptOf(u ledger.Undecided, now time.Time) map[string]map[string]int {
	kept := map[string]map[string]int{}
	for i := range u.Kept() {
		kept[i.Record] = exchange.CountKept(kept[i.Record], i.Fate, now)
	}
	return kept
}

// addKept adds a record's items that are known only to the nodes that hold their content.
func addKept(kept map[string]int, record string, reports map[string]Report) map[string]int {
	kept = maps.Clone(kept)
	for node, s := range reports {
		if s.Kept[record] == 0 {
			continue
		}
		if kept == nil {
			kept = map[string]int{}
		}
		kept[node] += s.Kept[record]
	}
	return kept
}
