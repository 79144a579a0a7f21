package flowgraph

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/fairlead-io/fairlead/internal/control/health"
)

// Mermaid returns the graph as a Mermaid flowchart.
func (g *Graph) Mermaid() string {
	var out strings.Builder
	out.WriteString("flowchart LR\n")
	ids, used := map[*Node]int{}, map[health.Level]bool{}
	for i, n := range g.Nodes {
		shape := `["%s"]`
		switch n.Kind {
		case Route, Router:
			shape = `(["%s"])`
		case Queue:
			shape = `[("%s")]`
		}
		fmt.Fprintf(&out, "    n%d"+shape, i, mermaidText(n.lines()))
		if ids[n], used[n.Health.Level] = i, true; n.Health.Level != health.OK {
			out.WriteString(":::" + n.Health.Level.String())
		}
		out.WriteByte('\n')
	}
	for _, e := range g.Edges {
		arrow := "-->"
		if e.Label != "" {
			arrow = "-.->"
		}
		if lines := e.labels(); len(lines) > 0 {
			arrow += `|"` + mermaidText(lines) + `"|`
		}
		fmt.Fprintf(&out, "    n%d %s n%d\n", ids[e.From], arrow, ids[e.To])
	}
	for level := health.Off; level <= health.Critical; level++ {
		if c := palette[level]; used[level] {
			fmt.Fprintf(&out, "    classDef %s fill:%s,stroke:%s,color:%s\n", level, c.fill, c.border, c.text)
		}
	}
	return out.String()
}

// mermaidText joins lines, with every character that Mermaid or Markdown could interpret as an entity.
func mermaidText(lines []string) string {
	var out strings.Builder
	for i, line := range lines {
		if i > 0 {
			out.WriteString("<br>")
		}
		for _, r := range line {
			if unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune(" .,-/·=", r) {
				out.WriteRune(r)
			} else {
				fmt.Fprintf(&out, "#%d;", r)
			}
		}
	}
	return out.String()
}
