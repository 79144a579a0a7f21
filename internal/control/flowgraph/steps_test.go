package flowgraph

import (
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestStepsAndFailedTo(t *testing.T) {
	convert := config.Step{Step: "convert", When: "true", With: map[string]any{"from": "csv", "to": "xml"}}
	command := config.Step{Step: "command", With: map[string]any{"run": []any{"xsltproc", "argument"}, "format": "***"}}
	g := Build(inputOf(config.Deployment{
		ReceiveLocations: map[string]config.ReceiveLocation{"in": {To: []string{"out"}, FailedTo: "errors", Steps: []config.Step{convert, command}}, "other": {To: []string{"plain"}}},
		SendPorts:        map[string]config.SendPort{"out": {FailedTo: "errors", Steps: slices.Repeat([]config.Step{{Step: "<b>"}}, 6)}, "errors": {}, "plain": {}},
	}))
	svg := SVG(g.Flows())
	for text, parts := range map[string][]string{
		edgesOf(g):  {"in>errors failed", "out>errors failed"},
		svg:         {">2. command xsltproc</text>", ">3. &lt;b&gt;</text>", ">and 3 more steps</text>", `height="134"`},
		g.Mermaid(): {"<br>1. convert csv to xml #40;when#41;<br>2. command xsltproc\"]", `-.->|"failed"|`, "6. #60;b#62;"},
	} {
		for _, part := range parts {
			if !strings.Contains(text, part) {
				t.Errorf("want %q in\n%s", part, text)
			}
		}
	}
	if found := g.Select(Filter{Text: "XSLT"}); len(found.Nodes) != 3 {
		t.Errorf("searching for a step found %s", edgesOf(found))
	}
}
