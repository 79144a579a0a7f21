package groups

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/readiness"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/view"
)

// Report adds the state of the running groups to the node's report.
func (gs *Groups) Report(to *view.Report) {
	var running []handlerHosts
	for _, g := range gs.list() {
		if p := g.appliedPlan(); p != nil {
			running = append(running, g.report(to, p)...)
			gs.reportLoops(to, p)
			if g.failsAtLimit() {
				to.FailedGroups = append(to.FailedGroups, g.tenure.Group)
			}
		}
	}
	for e, text := range gs.renewals.Warnings() {
		if _, runs := to.Hosts[gs.hostOf(e)]; runs {
			to.AddWarning(e.Name, e.Receive, "renewal", text)
		}
	}
	explained := func(o readiness.Obstacle) bool { return len(gs.mountProblemsOf(o.Groups[0])) > 0 }
	to.Obstacles = slices.Concat(to.Obstacles, slices.DeleteFunc(gs.standby.Obstacles(), explained))
	gs.reportMounts(to)
	to.Burden, to.Stuck = gs.OverloadReason(), gs.survivors.Report(running)
}

func (g *group) report(to *view.Report, p *plan) (running []handlerHosts) {
	hosts := map[string][]api.HandlerStatus{}
	for _, h := range p.Hosts {
		hosts[h.Name] = nil
	}
	listing := map[string]time.Time{}
	for _, h := range g.runningHandlers() {
		st := h.state()
		status := api.HandlerStatus{
			Adapter: st.Adapter, Node: g.cfg.Node, PID: st.PID, State: st.State, Restarts: st.Restarts, Error: st.Error,
		}
		if st.CrashLoop && st.Error == "" { // keeps the alert up between two exits
			status.Error = st.LastEnd.Reason
		}
		if end := st.LastEnd; !end.At.IsZero() {
			status.LastEnd = &api.HandlerEnd{At: end.At.UTC(), Reason: end.Reason}
		}
		hosts[h.id.host] = append(hosts[h.id.host], status)
		maps.Copy(listing, h.Listing(time.Now()))
		for _, w := range h.Warnings() {
			to.AddWarning(w.Endpoint, w.Receive, w.Codes, w.Text)
		}
		running = append(running, g.hostsOf(h))
	}
	for e, text := range g.search.Warnings() {
		to.AddWarning(e.Name, e.Receive, reasons.PartnerUnreachable, text)
	}
	for name, handlers := range hosts {
		to.Hosts[name] = view.HostReport{Epoch: g.tenure.Epoch, Draining: g.draining.Load(), Handlers: handlers, Addresses: g.addresses.Status()}
	}
	if locations, ports := g.exchange.States(); g.tenure.Group != ownership.Local || len(locations) > 0 {
		p.addLimits(locations)
		to.AddExchange(g.cfg.Node, locations, ports, listing)
	}
	for name := range p.Ports {
		if state, note, _ := g.cfg.Ports.State(name); state == "ready" && note != "" {
			to.AddPortNote(name, note)
		} else if state == "stopped" && note != "" {
			to.AddPortRejection(name, note)
		}
	}
	for _, h := range g.chains.Health() {
		if h.Error == "" {
			h.Error, h.Since = h.Wait, h.WaitSince
		}
		if h.Error != "" || len(h.Warnings) > 0 {
			status := &api.StepsStatus{Node: g.cfg.Node, Error: h.Error, Since: api.Time(h.Since)}
			for _, w := range h.Warnings {
				status.Warnings = append(status.Warnings, w.String())
				status.WarningDetails = append(status.WarningDetails, apitypes.StepWarning(w))
			}
			to.AddSteps(h.Endpoint, h.Receive, status)
		}
	}
	return running
}

// addLimits uses the plan, because a limit's reason can change while its location keeps running.
func (p *plan) addLimits(locations []api.LocationStatus) {
	for i := range locations {
		status := &locations[i]
		if l, ok := p.locations[status.Name]; ok {
			status.MaxInFlight = l.MaxInFlight
			status.MinInFlight = l.MinInFlight
			status.InFlightReason = l.InFlightReason
		}
	}
}

// exchanges returns the exchanges of the running groups.
func (gs *Groups) exchanges() (all []*exchange.Exchange) {
	for _, g := range gs.list() {
		all = append(all, g.exchange)
	}
	return all
}

// Poll polls a location's source now. It returns false if the location has no running handler on
// this node.
func (gs *Groups) Poll(ctx context.Context, location string) bool {
	gs.cfg.Launcher.RetryLogin(location)
	return slices.ContainsFunc(gs.exchanges(), func(e *exchange.Exchange) bool { return e.Poll(ctx, location) })
}

// Look reads one part of an item from its source. It returns nil if the location does not run on
// this node.
func (gs *Groups) Look(ctx context.Context, location, key string, part int) (*exchange.ContentView, error) {
	for _, e := range gs.exchanges() {
		if opened, err := e.Inspect(ctx, location, key, part); opened != nil || err != nil {
			return opened, err
		}
	}
	return nil, nil //nolint:nilnil // documented above
}
