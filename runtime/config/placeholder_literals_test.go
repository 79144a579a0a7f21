package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestLiteralPlaceholdersAreReported(t *testing.T) {
	for _, c := range []struct{ endpoint, wantError, wantWarning string }{
		{endpoint: `name: "{{now:yyyyMMdd}}-{{filename}}"`},
		{endpoint: `name: "{{now:20060102-summary}}"`},
		{endpoint: `name: "{{now:{}}{{fairlead.id}}}"`},
		{endpoint: `name: "{{now:${env:LAYOUT}}}"`},
		{endpoint: `name: "{draft}{a.b}{{filename}}"`},
		{endpoint: `comment: "{filename}"`},
		{endpoint: `name: "{{now:YYYYMMDD}}"`, wantError: "time layout; use {{now:yyyyMMdd}}"},
		{endpoint: `subjects: ["{{ now:today }}"]`, wantError: "{{now:today}} is not a valid date or time layout"},
		{endpoint: `name: "{{now:2006-MM-dd}}"`, wantError: "MM and dd would be used literally"},
		{endpoint: `name: "{{now:yyyyMMdd_v2}}"`, wantError: "yyyyMMdd would be used literally"},
		{endpoint: `name: "{{now:20060102_MM}}"`, wantWarning: "MM would be used literally"},
		{endpoint: `comment: "{{now:today}}"`, wantError: "is not a template"},
		{endpoint: `name: "{filename}"`, wantWarning: "use {{filename}}"},
		{endpoint: `name: "{now:yyyyMMdd}-{{filename}}"`, wantWarning: "use {{now:yyyyMMdd}}"},
		{endpoint: `done_file: "{name}.ok"`, wantWarning: "use {{name}}"},
	} {
		facts := testFacts()
		facts.Adapters["disk"] = AdapterFacts{SendSchema: []byte(testPlacing)}
		d, err := ParseDeployment("app.yaml", file(placing+c.endpoint+", if_exists: fail}\n"), facts)
		if (err != nil) != (c.wantError != "") || !strings.Contains(fmt.Sprint(err), c.wantError) {
			t.Errorf("%s: got the error %v, want %q", c.endpoint, err, c.wantError)
		}
		if err != nil {
			continue
		}
		if (len(d.Warnings) > 0) != (c.wantWarning != "") || !strings.Contains(fmt.Sprint(d.Warnings), c.wantWarning) {
			t.Errorf("%s: got the warnings %v, want %q", c.endpoint, d.Warnings, c.wantWarning)
		}
	}
}
