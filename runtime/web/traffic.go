package web

import (
	"context"
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/chart"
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
	// From and Until are the inputs of the range form. Problem says why they are not valid.
	From, Until, Problem string
	// Step is the time that one bar covers.
	Step string
}

type panel struct {
	Title, Summary string
	SVG            template.HTML
}

var periodLabels = map[string]string{api.PeriodHour: "1 hour", api.PeriodDay: "24 hours", api.PeriodMonth: "30 days"}

const noTraffic = "No traffic is stored for this range. Traffic is kept for 30 days."

// charts returns the charts of a location or port.
func (r *request) charts(kind, name, host string) (v trafficView) {
	read, link := api.TrafficReader.LocationTraffic, r.receivedDuring(kind, name, "history", "1")
	if kind == "port" {
		read, link = api.TrafficReader.PortTraffic, r.receivedBefore(kind, name, "history", "1")
	}
	period := r.query.Get("period")
	if !slices.Contains(api.TrafficPeriods, period) {
		period = api.PeriodHour
	}
	v.From, v.Until = r.query.Get("from"), r.query.Get("until")
	from, until, err := timeRange(v.From, v.Until, r.zone)
	if err != nil {
		v.Problem = r.explain(err)
	} else if !from.IsZero() {
		period = periodCovering(time.Since(from))
		v.From = fieldValue(from, r.zone)
		v.Until = fieldValue(until, r.zone)
	}
	for _, p := range api.TrafficPeriods {
		v.Periods = append(v.Periods, r.periodTab(periodLabels[p], p, p == period && v.From == ""))
	}
	traffic := extra(r, func(b api.TrafficReader, ctx context.Context) (*api.Traffic, error) {
		return read(b, ctx, name, period)
	})
	if traffic == nil {
		return v
	}
	if err == nil {
		traffic = chart.Between(traffic, from, until)
	}
	if len(traffic.Points) == 0 {
		v.Problem = noTraffic
	}
	v.Step = span(time.Duration(traffic.StepMS) * time.Millisecond)
	panels := chart.Traffic(traffic, r.events, r.health.Group(host))
	panels[0].Link = link
	v.Panels = r.panels(panels...)
	return v
}

func (r *request) periodTab(label, period string, current bool) tab {
	return tab{label, r.link("period", period, "from", "", "until", "") + "#traffic", current}
}

func (r *request) panels(all ...*chart.Panel) (drawn []panel) {
	for _, p := range all {
		p.Start = p.Start.In(r.zone)
		drawn = append(drawn, panel{p.Title, p.Summary, template.HTML(p.SVG())}) // chart escapes all text
	}
	return drawn
}

// receivedDuring returns the link from a bar to its messages, with more parameters of the search.
func (r *request) receivedDuring(namesAndValues ...string) func(from, until time.Time) string {
	return func(from, until time.Time) string {
		q := url.Values{}
		all := append([]string{"application", r.application(), "since", fieldValue(from, r.zone), "until", fieldValue(until, r.zone)}, namesAndValues...)
		for pair := range slices.Chunk(all, 2) {
			if pair[1] != "" {
				q.Set(pair[0], pair[1])
			}
		}
		return "/messages?" + q.Encode()
	}
}

// receivedBefore is like receivedDuring, for a bar that counts messages which may have waited.
func (r *request) receivedBefore(namesAndValues ...string) func(from, until time.Time) string {
	link := r.receivedDuring(namesAndValues...)
	return func(_, until time.Time) string { return link(time.Time{}, until) }
}

// fieldValue formats a time for a datetime-local field.
func fieldValue(at time.Time, zone *time.Location) string {
	if at.IsZero() {
		return ""
	}
	return at.In(zone).Format("2006-01-02T15:04")
}

func timeRange(start, end string, zone *time.Location) (from, until time.Time, err error) {
	if from, err = timeIn(start, zone); err != nil {
		return from, until, err
	}
	if until, err = timeIn(end, zone); err == nil && !until.IsZero() && !until.After(from) {
		err = api.BadRequest("The range must end after it starts.")
	}
	return from, until, err
}

// periodCovering returns the most detailed period that reaches back far enough.
func periodCovering(age time.Duration) string {
	switch {
	case age < time.Hour:
		return api.PeriodHour
	case age < 24*time.Hour:
		return api.PeriodDay
	}
	return api.PeriodMonth
}
