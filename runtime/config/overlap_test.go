package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestOverlappingFileLocationsAreReported(t *testing.T) {
	facts := testFacts()
	reader := facts.Adapters["ftp"]
	reader.ReceiveSchema = []byte(`{"type": "object", "properties": {"directory": {}, "pattern": {}}}`)
	reader.Source = func(values map[string]any) string { return fmt.Sprint(values["address"]) }
	facts.Adapters["ftp"] = reader
	for name, c := range map[string]struct {
		a, b string
		want bool
	}{
		"one directory, any name":            {`pattern: "*"`, `pattern: "*.csv"`, true},
		"defaults":                           {``, `pattern: "*.csv"`, true},
		"patterns apart":                     {`pattern: "*.xml"`, `pattern: "*.csv"`, false},
		"ranges apart":                       {`pattern: "[a-m]*"`, `pattern: "[n-z]*"`, false},
		"ranges that meet":                   {`pattern: "[a-n]*"`, `pattern: "[n-z]*"`, true},
		"letter case":                        {`pattern: "*.CSV"`, `pattern: "*.csv", ignore_case: true`, true},
		"other directories":                  {`directory: a`, `directory: b`, false},
		"one below the other, which is read": {`directory: /in, max_depth: 2`, `directory: in/a/b`, true},
		"one below the other, too deep":      {`directory: in, max_depth: 1`, `directory: in/a/b`, false},
		"another server":                     {`address: other`, ``, false},
		"both keep their files":              {`after_delivery: keep`, `after_delivery: keep, pattern: "*.csv"`, false},
		"both claim them":                    {`claim: true`, `claim: true, pattern: "*.csv"`, false},
		"kept apart by an expression":        {`regexp: "[0-9]+"`, `pattern: "*.csv"`, false},
	} {
		t.Run(name, func(t *testing.T) {
			text := fmt.Sprintf(`
hosts: {intake: {clustered: true}, outbound: {}}
receive_locations:
  one: {host: intake, adapter: ftp, to: [erp], endpoint: {%s}}
  two: {host: intake, adapter: ftp, to: [erp], endpoint: {%s}}
send_ports: {erp: {host: outbound, adapter: queue, endpoint: {broker: "nats://queue.example:4222"}}}
`, "x: 1, "+c.a, "x: 2, "+c.b)
			d, err := ParseDeployment("app.yaml", []byte(text), facts)
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Contains(fmt.Sprint(d.Warnings), "can take the same files as receive_locations.one.endpoint"); got != c.want {
				t.Errorf("told of: %t, want %t: %v", got, c.want, d.Warnings)
			}
		})
	}
}
