package flowgraph

import (
	"fmt"
	"html"
	"math"
	"regexp"
	"strings"
	"unicode"

	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// Colors are attributes, so that a saved file needs no style sheet. The console overrides them by
// class for its dark theme.
const (
	textColor, dimColor, lineColor = "#1a2230", "#566173", "#8792a4"
	activeColor, borderColor       = "#2563c9", "#c5ccd8"
)

var palette = map[health.Level]struct{ text, fill, border string }{
	health.OK:       {"#16703c", "#ffffff", borderColor},
	health.Off:      {dimColor, "#f3f5f8", borderColor},
	health.Warning:  {"#8a5300", "#fff7e6", "#d99a1c"},
	health.Critical: {"#b3261e", "#fef0ef", "#dc4b42"},
}

const (
	// flowGap is the space between the flows of one image.
	flowGap = 28
	// maxScaledWidth is the widest flow that stays legible when it is shrunk to fit a desktop page.
	maxScaledWidth = 1500
)

// SVG returns a standalone image of the flows, one below the other.
func SVG(flows []*Flow) string {
	const padding = 12
	var body strings.Builder
	width, height := 0.0, float64(padding)
	for _, f := range flows {
		fmt.Fprintf(&body, `<g transform="translate(%d %.0f)">%s</g>`+"\n", padding, height, f.content(nil))
		width, height = max(width, f.Width), height+f.Height+flowGap
	}
	return svgStart(width+2*padding, max(height-flowGap+padding, padding), `xmlns="http://www.w3.org/2000/svg"`) +
		"\n<title>Message flow</title>\n" + `<rect width="100%" height="100%" fill="#ffffff"/>` + "\n" + body.String() + "</svg>\n"
}

// Inline returns the flow as an element of a web page. href returns a node's link, or "".
func (f *Flow) Inline(href func(*Node) string) string {
	class := "flow"
	if f.Width <= maxScaledWidth {
		class += " scalable"
	}
	label := fmt.Sprintf(`class="%s" role="group" aria-label="Flow of %s"`, class, escape(f.boxes[0].Title))
	return svgStart(f.Width, f.Height, label) + f.content(href) + "</svg>"
}

func svgStart(width, height float64, attributes string) string {
	return fmt.Sprintf(`<svg %s width="%.0f" height="%.0f" viewBox="0 0 %.0[2]f %.0[3]f" font-family="system-ui, sans-serif" font-size="12">`, attributes, width, height)
}

func (f *Flow) content(href func(*Node) string) string {
	var out strings.Builder
	for _, p := range f.paths {
		p.writeLine(&out)
	}
	for _, l := range f.labels {
		l.write(&out)
	}
	for _, b := range f.boxes {
		link := ""
		if href != nil {
			link = href(b.Node)
		}
		if link != "" {
			fmt.Fprintf(&out, `<a href="%s">`, escape(link))
		}
		b.write(&out)
		if link != "" {
			out.WriteString("</a>")
		}
		out.WriteByte('\n')
	}
	return out.String()
}

func (b *box) write(out *strings.Builder) {
	colors, top := palette[b.Health.Level], b.y-b.h/2
	radius := map[string]int{Route: 14, Router: 14, Queue: 20}[b.Kind] + 8
	fmt.Fprintf(out, `<g class="box %s %s" transform="translate(%.0f %.0f)"><title>%s</title>`, b.Kind, b.Health.Level, b.x, top, escape(strings.Join(b.lines(), "\n")))
	fmt.Fprintf(out, `<rect width="%.0f" height="%.0f" rx="%d" fill="%s" stroke="%s"/>`, b.w, b.h, radius, colors.fill, colors.border)
	text := func(class string, x, y float64, color, attributes, content string, room int) {
		fmt.Fprintf(out, `<text class="%s" x="%.0f" y="%.0f" fill="%s"%s>%s</text>`, class, x, y, color, attributes, escape(plaintext.Fit(content, room)))
	}
	const bold, middle = ` font-weight="600" font-size="13"`, ` text-anchor="middle"`
	if b.h == pillHeight {
		text("title", b.w/2, 19, textColor, bold+middle, b.Title, math.MaxInt)
		text("detail", b.w/2, 34, dimColor, middle+` font-size="11"`, essence(b.Detail), 22)
	} else {
		indent := float64(4 + radius/2 + 4)
		text("title", indent, 20, textColor, bold, b.Title, math.MaxInt)
		text("detail", indent, 37, dimColor, "", b.where(), 26)
		fmt.Fprintf(out, `<circle class="state" cx="%.0f" cy="50" r="3.5" fill="%s"/>`, indent+4, colors.text)
		text("state", indent+12, 54, colors.text, "", b.Health.Text, 23)
		b.writeSteps(out, indent, colors.border)
	}
	out.WriteString("</g>")
}

var (
	locationTest = regexp.MustCompile(`^\s*location\s*==\s*\S+\s*&&\s*`)
	property     = regexp.MustCompile(`context\[["']([^"']*)["']\]`)
)

// essence shortens a route's condition to the part that tells it from its neighbors: the edge shows
// the location, and the end of a comparison says more than its beginning.
func essence(condition string) string {
	const room = 22
	text := []rune(property.ReplaceAllString(locationTest.ReplaceAllString(condition, ""), "$1"))
	if len(text) > room {
		return "…" + string(text[len(text)-room+1:])
	}
	return string(text)
}

// where returns the node's type and owner.
func (n *Node) where() string {
	if n.Owner == "" {
		return n.Detail
	}
	return n.Detail + " · " + n.Owner
}

// lines returns everything that describes the node.
func (n *Node) lines() []string {
	lines := []string{n.Title, n.where()}
	if n.Health.Text != "" {
		lines = append(lines, n.Health.Text)
	}
	return append(lines, n.Steps...)
}

// style returns the edge's class and color. A backlog is trouble only if an end of the edge is.
func (e *Edge) style() (class, color string) {
	switch worst := health.Worst(e.From.Health, e.To.Health); {
	case e.Waiting > 0 && worst.Trouble():
		return worst.Level.String(), palette[worst.Level].text
	case e.PerMinute > 0:
		return "active", activeColor
	}
	return "quiet", lineColor
}

// labels returns the lines of the edge's label.
func (e *Edge) labels() (lines []string) {
	if e.Label != "" {
		lines = append(lines, e.Label)
	}
	if e.PerMinute > 0 {
		lines = append(lines, humanize.Rate(e.PerMinute))
	}
	if e.Waiting > 0 {
		lines = append(lines, humanize.Count(float64(e.Waiting))+" waiting")
	}
	return lines
}

// ends returns where segment i of the path leaves one box and enters the next. A backward edge runs
// below the middle, so that it does not cover an edge in the other direction.
func (p path) ends(i int) (x1, y1, x2, y2 float64) {
	a, b, shift := p.through[i], p.through[i+1], 0.0
	if p.backward {
		shift = 16
	}
	offset := func(b *box) float64 { return min(shift, b.h/2-waypointHeight/2) }
	return a.x + a.w, a.y + offset(a), b.x, b.y + offset(b)
}

func (p path) writeLine(out *strings.Builder) {
	class, color := p.style()
	var d strings.Builder
	for i := range len(p.through) - 1 {
		x1, y1, x2, y2 := p.ends(i)
		fmt.Fprintf(&d, "%c%.0f %.0fC%.0f %.0[3]f %.0[4]f %.0f %.0f %.0[5]f", "ML"[min(i, 1)], x1, y1, (x1+x2)/2-3, y2, x2)
	}
	_, _, x, y := p.ends(len(p.through) - 2)
	back := -7
	if p.backward {
		x, y, _, _ = p.ends(0)
		back = 7
	}
	tooltip := append([]string{p.From.Title + " to " + p.To.Title}, p.labels()...)
	dashes := ""
	if p.Label != "" {
		dashes = ` stroke-dasharray="5 4"`
	}
	fmt.Fprintf(out, `<g class="edge %s"><title>%s</title><path class="line" d="%s" fill="none" stroke="%s" stroke-width="1.5"%s/><path class="arrow" d="M%.0f %.0fl%d -4v8z" fill="%[4]s"/></g>`+"\n",
		class, escape(strings.Join(tooltip, ", ")), d.String(), color, dashes, x, y, back)
}

// escape makes text safe in XML, which does not allow most control characters even if escaped.
func escape(text string) string {
	return html.EscapeString(strings.Map(func(r rune) rune {
		if r != '\n' && !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text))
}
