// Package chart draws time series as SVG. Go's chart libraries write inline styles and fixed sizes,
// which rule out a strict content security policy, a dark theme and a responsive page.
//
// Horizontal positions are percentages, so a chart fills any width without stretching its text.
// Colors are attributes, which a style sheet can override by class.
package chart

import (
	"fmt"
	"html"
	"math"
	"slices"
	"strings"
	"time"
)

// Chart is one quantity over time.
type Chart struct {
	Title string
	// Values are consecutive intervals of length Step, the first beginning at Start. All times are
	// shown in the zone of Start.
	Start  time.Time
	Step   time.Duration
	Values []float64
	// Peaks, if set, has a larger value for each interval, which is drawn lighter.
	Peaks []float64
	// Format formats a value. Binary puts the scale's maximum at a round number of KiB, MiB or GiB.
	Format func(float64) string
	Binary bool
	// Alarming draws the bars in red.
	Alarming bool
	Marks    []Mark
	// Link, if set, returns the address that a click on an interval's bar opens.
	Link func(from, until time.Time) string
}

// Mark is an event on the time axis.
type Mark struct {
	At   time.Time
	Text string
	// Failover distinguishes a change of owner from a deployment.
	Failover bool
}

// Vertical dimensions, in pixels.
const (
	// Height is the height of a chart.
	Height            = 150
	plotTop, plotBase = 20, 128
	markTop           = 10
)

const (
	dimColor    = "#566173"
	tooltipTime = "Jan 2 15:04 MST"
)

// SVG returns the chart as an svg element that fills its parent's width.
func (c *Chart) SVG() string {
	var out strings.Builder
	highest := slices.Max(slices.Concat([]float64{0}, c.Values, c.Peaks))
	fmt.Fprintf(&out, `<svg class="chart" data-start="%d" data-length="%d" overflow="visible" width="100%%" height="%d" role="img" aria-label="%s" font-family="system-ui, sans-serif" font-size="11">`,
		c.Start.UnixMilli(), c.Step.Milliseconds()*int64(len(c.Values)), Height, html.EscapeString(c.Title+": at most "+c.Format(highest)))
	scale := c.scale(highest)
	c.writeGrid(&out, scale)
	c.writeMarks(&out) // behind the bars
	c.writeBars(&out, "peak", "#b9cff3", c.Peaks, scale)
	if c.Alarming {
		c.writeBars(&out, "bar alarming", "#dc4b42", c.Values, scale)
	} else {
		c.writeBars(&out, "bar", "#3b78dc", c.Values, scale)
	}
	c.writeTimes(&out)
	out.WriteString("</svg>")
	return out.String()
}

// axisWidth is the room that the value labels need to the left of a chart.
const axisWidth = 56

// writeGrid divides the scale into whole numbers, and labels each line.
func (c *Chart) writeGrid(out *strings.Builder, scale float64) {
	parts := 3
	for parts > 1 && math.Mod(scale, float64(parts)) != 0 {
		parts--
	}
	for i := range parts + 1 {
		y := plotBase - i*(plotBase-plotTop)/parts
		fmt.Fprintf(out, `<line class="grid" x1="0" x2="100%%" y1="%d.5" y2="%[1]d.5" stroke="#dde2ea"/>`, y)
		fmt.Fprintf(out, `<text class="axis" x="-6" y="%d" text-anchor="end" fill="%s">%s</text>`, y+4, dimColor, html.EscapeString(c.Format(scale*float64(i)/float64(parts))))
	}
}

// scale returns the first round number that is at least highest.
func (c *Chart) scale(highest float64) float64 {
	unit := 1.0
	for c.Binary && highest/unit >= 1000 {
		unit *= 1024
	}
	if highest <= unit {
		return unit
	}
	power := math.Pow(10, math.Floor(math.Log10(highest/unit))) * unit
	for _, factor := range []float64{1, 2, 3, 4, 6, 8} {
		if factor*power >= highest {
			return factor * power
		}
	}
	return 10 * power
}

// position returns a time as a percentage of the width.
func (c *Chart) position(at time.Time) float64 {
	return 100 * float64(at.Sub(c.Start)) / float64(c.Step*time.Duration(max(len(c.Values), 1)))
}

func (c *Chart) writeBars(out *strings.Builder, class, color string, values []float64, scale float64) {
	fmt.Fprintf(out, `<g class="%s" fill="%s">`, class, color)
	width := 100 / float64(max(len(values), 1))
	for i, v := range values {
		if v <= 0 {
			continue
		}
		height := max(1.5, v/scale*(plotBase-plotTop))
		at := c.Start.Add(time.Duration(i) * c.Step)
		link := ""
		if c.Link != nil {
			link = ` data-href="` + html.EscapeString(c.Link(at, at.Add(c.Step))) + `"`
		}
		fmt.Fprintf(out, `<rect x="%.2f%%" y="%.1f" width="%.2f%%" height="%.1f"%s><title>%s: %s</title></rect>`,
			float64(i)*width, plotBase-height, 0.8*width, height, link, at.Format(tooltipTime), html.EscapeString(c.Format(v)))
	}
	out.WriteString("</g>")
}

func (c *Chart) writeTimes(out *strings.Builder) {
	span := c.Step * time.Duration(len(c.Values))
	var every time.Duration
	for _, minutes := range []time.Duration{1, 2, 5, 15, 30, 60, 180, 360, 1440, 2 * 1440, 7 * 1440} {
		if every = minutes * time.Minute; span <= 6*every {
			break
		}
	}
	// Count on the wall clock, so that the labels stay round when daylight saving time changes.
	year, month, day := c.Start.Date()
	for minute := 0; ; minute += int(every.Minutes()) {
		at := time.Date(year, month, day, 0, minute, 0, 0, c.Start.Location())
		if at.After(c.Start.Add(span)) {
			return
		}
		layout := "15:04"
		if minute%(24*60) == 0 {
			layout = "Jan 2"
		}
		if x := c.position(at); x > 6 && x < 94 { // further out, the label would be cut off
			fmt.Fprintf(out, `<text class="axis" x="%.2f%%" y="%d" text-anchor="middle" fill="%s">%s</text>`, x, plotBase+16, dimColor, at.Format(layout))
		}
	}
}

// writeMarks tells failovers from deployments by line style as well as by color.
func (c *Chart) writeMarks(out *strings.Builder) {
	for _, m := range c.Marks {
		x := c.position(m.At)
		if x < 0 || x > 100 {
			continue
		}
		class, color, dashes := "deployment", "#7a4fc9", ` stroke-dasharray="3 3"`
		if m.Failover {
			class, color, dashes = "failover", "#b86e00", ""
		}
		fmt.Fprintf(out, `<g class="mark %s" stroke="%s" fill="%[2]s"><title>%s</title><line x1="%.2f%%" x2="%.2[4]f%%" y1="%d" y2="%d"%s/><circle cx="%.2[4]f%%" cy="%[5]d" r="3"/></g>`,
			class, color, html.EscapeString(m.At.In(c.Start.Location()).Format(tooltipTime)+": "+m.Text), x, markTop, plotBase, dashes)
	}
}

// Sparkline returns a small svg element with the shape of a series.
func Sparkline(values []uint64, label string) string {
	const width, height = 96, 22
	highest := float64(slices.Max(append([]uint64{1}, values...)))
	var points strings.Builder
	for i, v := range values {
		fmt.Fprintf(&points, "L%.0f %.0f", width*float64(i)/float64(max(len(values)-1, 1)), height-1-float64(v)/highest*(height-2))
	}
	return fmt.Sprintf(`<svg class="spark" width="%d" height="%d" role="img" aria-label="%s"><path d="M0 %d%sL%[1]d %[4]dz" fill="#dbe7fa" stroke="#3b78dc" stroke-linejoin="round"/></svg>`,
		width, height, html.EscapeString(label), height-1, points.String())
}
