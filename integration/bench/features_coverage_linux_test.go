package bench

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// unmeasured gives the reason for each adapter or step without a row in BenchmarkFeatures.
var unmeasured = map[string]string{
	"fairlead-batch": "it runs only inside a port's batch section; integration/batches has its benchmark",
}

func TestEveryFeatureHasABenchmark(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the built programs")
	}
	var rows []string
	for _, s := range scenarios() {
		rows = append(rows, s.rows...)
	}
	check := func(name, pattern string) {
		if unmeasured[name] == "" && !slices.ContainsFunc(rows, regexp.MustCompile(pattern).MatchString) {
			t.Errorf("no row of BenchmarkFeatures matches %q: add one, or a reason to unmeasured", pattern)
		}
	}
	for _, a := range builtInAdapters(t) {
		if a.Receive != nil {
			check(a.Name, "^adapter "+a.Name+" .*receive")
		}
		if a.Send != nil {
			check(a.Name, "^adapter "+a.Name+" .*send")
		}
		for _, step := range a.Steps.List() {
			check(step.Name, "^step "+step.Name+`\b`)
			var schema struct {
				Properties map[string]struct{ Enum []any }
			}
			mustSucceed(t, json.Unmarshal(step.Schema, &schema))
			for setting, position := range map[string]string{"format": " ", "from": " ", "to": " .* to "} {
				for _, format := range schema.Properties[setting].Enum {
					check(step.Name, fmt.Sprintf(`^step %s%s%s\b`, step.Name, position, format))
				}
			}
		}
	}
}

func builtInAdapters(t *testing.T) (adapters []api.Adapter) {
	out := testcluster.NewCLI(t, t.TempDir()).Run("adapter", "list", "--adapters", testcluster.Current(t).Adapters, "-o", "json")
	mustSucceed(t, json.Unmarshal([]byte(out), &adapters))
	if !slices.ContainsFunc(adapters, func(a api.Adapter) bool { return len(a.Steps.List()) > 0 }) {
		t.Fatalf("no adapter has steps; run `make` first:\n%s", out)
	}
	return adapters
}

func TestFeatureTableListsTheWorstFirst(t *testing.T) {
	row := func(name string, large, largest, tool time.Duration) result {
		const fixed = 100 * time.Millisecond
		return result{name: name, sizes: [3]usage{{cpu: fixed}, {cpu: fixed + large}, {cpu: fixed + largest, tool: "jq", toolCPU: tool}}}
	}
	const s = time.Second
	table := formatResults([]result{
		{name: "absent", problem: "not run"},
		row("linear", s, 10*s, 5*s),
		row("noise", time.Microsecond, s/10, s),
		row("slow", s, 10*s, 2*s),
		row("quadratic", s, 100*s, 100*s),
	})
	want := []string{
		"| quadratic |  | 0.100 | 100.000 | 0 | 100.0 | 1.0 jq | MISS |",
		"| slow |  | 0.100 | 10.000 | 0 | 10.0 | 5.0 jq | MISS |",
		"| linear |  | 0.100 | 10.000 | 0 | 10.0 | 2.0 jq |  |",
		"| noise |  | 0.100 | 0.100 | 0 | 5.0 | 0.1 jq |  |",
		"| absent | | | | | | | not run |",
	}
	if !strings.HasSuffix(table, strings.Join(want, "\n")+"\n") {
		t.Errorf("got:%s\nwant:\n%s", table, strings.Join(want, "\n"))
	}
}
