package configs_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// queries returns the dashboard's queries as Grafana would send them.
func queries(t *testing.T) (all []string) {
	t.Helper()
	data, err := os.ReadFile("grafana/fairlead.json")
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal(data, &dashboard); err != nil {
		t.Fatal(err)
	}
	for _, p := range dashboard.Panels {
		for _, target := range p.Targets {
			all = append(all, strings.NewReplacer("$job", "edi", "$__rate_interval", "2m").Replace(target.Expr))
		}
	}
	if len(all) < 20 {
		t.Fatalf("the dashboard has only %d queries", len(all))
	}
	return all
}

var metricName = regexp.MustCompile(`fairlead_[a-z_]+`)

// Every dashboard query must return data, given the metrics that nodes export.
func TestDashboardQueries(t *testing.T) {
	promtool := promtoolOf(t)
	code, err := os.ReadFile("../runtime/telemetry/metrics.go")
	if err != nil {
		t.Fatal(err)
	}
	var series, checks []map[string]any
	seen := map[string]bool{}
	for _, query := range queries(t) {
		for _, name := range metricName.FindAllString(query, -1) {
			if !seen[name] && !strings.Contains(string(code), `"`+strings.TrimPrefix(name, "fairlead_")+`"`) {
				t.Errorf("no node exports %s", name)
			}
			if !seen[name] { // an increasing series also has rates
				series = append(series, map[string]any{"values": "1+1x40",
					"series": name + `{job="edi", instance="a", group="in", node="a", cause="death", location="orders", port="erp", kind="port", name="erp"}`})
			}
			seen[name] = true
		}
		checks = append(checks, map[string]any{
			"expr": fmt.Sprintf("clamp_max(count(%s), 1)", query), "eval_time": "0s", "exp_samples": []any{map[string]any{"labels": "{}", "value": 1}},
		})
	}
	for _, check := range checks {
		if !strings.Contains(check["expr"].(string), "quorum") { // which is 1 only at the start
			check["eval_time"] = "5m"
		}
	}
	file, err := yaml.Marshal(map[string]any{"tests": []any{map[string]any{"interval": "15s", "input_series": series, "promql_expr_test": checks}}})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "dashboard_test.yml")
	if err := os.WriteFile(path, file, 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", path).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}
