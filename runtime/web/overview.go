package web

import (
	"cmp"
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/chart"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const defaultPeriod = "24h"

// overview returns the charts of the first page.
func (r *request) overview() (v trafficView) {
	v.From, v.Until = r.query.Get("from"), r.query.Get("until")
	period := cmp.Or(r.query.Get("period"), defaultPeriod)
	for _, p := range periods {
		v.Periods = append(v.Periods, r.periodTab(capitalize(p.Label), p.Name, p.Name == period && v.From == ""))
	}
	from, until, err := timeRange(v.From, v.Until, r.zone)
	if err == nil && from.IsZero() {
		from, until, err = boundsOf(period, time.Now().In(r.zone))
	}
	if err != nil {
		v.Problem = r.explain(err)
		return v
	}
	o := extra(r, func(b api.OverviewReader, ctx context.Context) (*apitypes.Overview, error) {
		return b.Overview(ctx, apitypes.OverviewFilter{Application: r.application(), Since: from, Until: until})
	})
	if o == nil {
		return v
	}
	if len(o.Points) == 0 {
		v.Problem = noTraffic
	}
	v.Step = span(time.Duration(o.StepMS) * time.Millisecond)
	received, delivered, failed, waiting := chart.Overview(o, only(r.events, r.showsEvent))
	received.Link = r.receivedDuring("history", "1")
	delivered.Link = r.receivedBefore("outcome", apitypes.OutcomeDelivered)
	failed.Link = r.receivedBefore("state", api.MessageSuspended)
	waiting.Link = r.receivedBefore("history", "1")
	v.Panels = r.panels(received, delivered, failed, waiting)
	return v
}
