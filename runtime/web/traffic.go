package web

import (
	"context"
	"fmt"
	"html/template"
	"slices"

	"github.com/fairlead-io/fairlead/internal/chart"
	"github.com/fairlead-io/fairlead/runtime/api"
)

type recentTraffic api.RecentTraffic

// Sparkline draws the last hour.
func (t recentTraffic) Sparkline() template.HTML {
	var sum uint64
	for _, n := range t.Hour {
		sum += n
	}
	return template.HTML(chart.Sparkline(t.Hour, fmt.Sprintf("%d messages in the last hour", sum))) // chart escapes all text
}

// trafficView has an endpoint's charts. Panels is empty if the traffic is unavailable.
type trafficView struct {
	Periods []tab
	Panels  []panel
}

type panel struct {
	Title, Summary string
	SVG            template.HTML
}

var periodLabels = map[string]string{api.PeriodHour: "1 hour", api.PeriodDay: "24 hours", api.PeriodMonth: "30 days"}

func (r *request) charts(read func(api.TrafficReader, context.Context, string, string) (*api.Traffic, error), name, host string) (v trafficView) {
	period := r.query.Get("period")
	if !slices.Contains(api.TrafficPeriods, period) {
		period = api.PeriodHour
	}
	for _, p := range api.TrafficPeriods {
		v.Periods = append(v.Periods, tab{periodLabels[p], r.link("period", p) + "#traffic", p == period})
	}
	traffic := extra(r, func(b api.TrafficReader, ctx context.Context) (*api.Traffic, error) {
		return read(b, ctx, name, period)
	})
	if traffic == nil {
		return v
	}
	for _, p := range chart.Traffic(traffic, r.events, r.health.Group(host)) {
		v.Panels = append(v.Panels, panel{p.Title, p.Summary, template.HTML(p.SVG())}) // chart escapes all text
	}
	return v
}
