package chart

import (
	"cmp"
	"fmt"
	"html"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Panel is a chart with the figure that sums it up.
type Panel struct {
	Chart
	Summary string
}

// Traffic returns the charts of an endpoint: messages, bytes, latency and failures. Deployments and
// the changes of owner of the endpoint's group are marked.
func Traffic(t *apitypes.Traffic, events []apitypes.Event, group string) []*Panel {
	step := time.Duration(t.StepMS) * time.Millisecond
	marks := marksOf(events, group)
	panel := func(title string, format func(float64) string, value func(apitypes.TrafficPoint) float64) *Panel {
		return panelOf(Chart{Title: title, Start: t.Start.UTC(), Step: step, Format: format, Marks: marks}, t.Points, value)
	}
	messages := panel("Messages", humanize.Count, func(p apitypes.TrafficPoint) float64 { return float64(p.Messages) })
	bytes := panel("Bytes", humanize.Bytes, func(p apitypes.TrafficPoint) float64 { return float64(p.Bytes) })
	latency := panel("Latency", humanize.Milliseconds, func(p apitypes.TrafficPoint) float64 { return p.LatencyMS })
	failures := panel("Failures", humanize.Count, func(p apitypes.TrafficPoint) float64 { return float64(p.Failures) })
	bytes.Binary, failures.Alarming = true, true

	var count, sum, longest float64
	for _, p := range t.Points {
		latency.Peaks = append(latency.Peaks, p.MaxLatencyMS)
		count, sum, longest = count+float64(p.Finished), sum+p.LatencyMS*float64(p.Finished), max(longest, p.MaxLatencyMS)
	}
	latency.Summary = "none"
	if longest > 0 {
		latency.Summary = humanize.Milliseconds(sum/max(count, 1)) + " mean, " + humanize.Milliseconds(longest) + " max"
	}
	return []*Panel{messages, bytes, latency, failures}
}

// Overview returns the charts of the received, delivered and waiting messages, and their failures. The deployments among
// the events are marked.
func Overview(o *apitypes.Overview, events []apitypes.Event) (received, delivered, failed, waiting *Panel) {
	step := time.Duration(o.StepMS) * time.Millisecond
	marks := marksOf(events, "")
	panel := func(title string, value func(apitypes.OverviewPoint) uint64) *Panel {
		c := Chart{Title: title, Start: o.Start.UTC(), Step: step, Format: humanize.Count, Marks: marks}
		p := panelOf(c, o.Points, func(p apitypes.OverviewPoint) float64 { return float64(value(p)) })
		p.Summary = strconv.FormatUint(value(o.Total), 10) // not rounded, so that it can be reconciled
		return p
	}
	received = panel("Received", func(p apitypes.OverviewPoint) uint64 { return p.Received })
	delivered = panel("Delivered", func(p apitypes.OverviewPoint) uint64 { return p.Delivered })
	failed = panel("Message failures", func(p apitypes.OverviewPoint) uint64 { return p.Failures })
	waiting = panel("Waiting", func(p apitypes.OverviewPoint) uint64 { return p.Waiting })
	failed.Alarming = true
	if o.Total.Delivered > 0 {
		delivered.Summary += " (" + humanize.Milliseconds(o.LatencyMS) + " mean)"
	}
	waiting.Summary = "at most " + waiting.Summary
	return received, delivered, failed, waiting
}

// panelOf fills a chart with a value of each point, and sums them up.
func panelOf[T any](c Chart, points []T, value func(T) float64) *Panel {
	total := 0.0
	for _, point := range points {
		c.Values = append(c.Values, value(point))
		total += value(point)
	}
	return &Panel{Chart: c, Summary: c.Format(total)}
}

// Between returns the intervals of t that overlap a range. A zero time leaves that end open.
func Between(t *apitypes.Traffic, from, until time.Time) *apitypes.Traffic {
	part, step := *t, time.Duration(t.StepMS)*time.Millisecond
	for len(part.Points) > 0 && !part.Start.Add(step).After(from) {
		part.Start, part.Points = part.Start.Add(step), part.Points[1:]
	}
	for last := len(part.Points) - 1; last >= 0 && !until.IsZero() && !part.Start.Add(time.Duration(last)*step).Before(until); last-- {
		part.Points = part.Points[:last]
	}
	return &part
}

func marksOf(events []apitypes.Event, group string) (marks []Mark) {
	for _, e := range events {
		switch {
		case e.Kind == "deployed" && (group == "" || cmp.Or(e.Application, appname.Default) == appname.Of(group)):
			marks = append(marks, Mark{At: e.At, Text: e.Text})
		case e.Kind == "group-owned" && e.Group == group && e.Cause != "deploy":
			marks = append(marks, Mark{At: e.At, Text: "taken over by " + e.To + " (" + e.Cause + ")", Failover: true})
		}
	}
	return marks
}

// Image returns a standalone SVG image with the panels one below the other.
func Image(title string, panels []*Panel) string {
	const width, padding, heading = 720, 16, 28
	var out strings.Builder
	fmt.Fprintf(&out, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="system-ui, sans-serif">`+"\n", width, len(panels)*(Height+heading)+padding)
	fmt.Fprintf(&out, `<title>%s</title><rect width="100%%" height="100%%" fill="#ffffff"/>`+"\n", html.EscapeString(title))
	for i, p := range panels {
		y := i*(Height+heading) + heading
		fmt.Fprintf(&out, `<text x="%d" y="%d" font-size="13" font-weight="600" fill="#1a2230">%s</text><svg overflow="visible" x="%d" y="%[2]d" width="%[5]d" height="%d">%s</svg>`+"\n",
			padding, y, html.EscapeString(p.Title+": "+p.Summary), padding+axisWidth, width-2*padding-axisWidth, Height, p.SVG())
	}
	return out.String() + "</svg>\n"
}
