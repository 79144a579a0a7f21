package config

import (
	"strings"
	"testing"
)

func TestTOMLPositions(t *testing.T) {
	_, err := ParseDeployment("app.toml", file(`
[hosts.intake]
clustered = true
drain = "5s"

[receive_locations.orders]
host = "intake"
adapter = "ftp"
to = ["erp", "epr"]
endpoint = {address = "a", "tls" = "nne", names = ["x", 2]}
[receive_locations.orders.schedule]
  window = "06:00-22:00"

[send_ports]
erp.host = "intake"
erp.adapter = "queue"
erp.endpoint.brokr = "b"

[[routes]]
when = "x"
`), testFacts())
	wantFindings(t, err,
		`app.toml:3:1: hosts.intake.drain: unknown key; did you mean drain_timeout?`,
		`app.toml:8:1: receive_locations.orders.to[1]: there is no send port "epr"; did you mean erp?`,
		`app.toml:9:28: receive_locations.orders.endpoint.tls: is "nne", want one of none, explicit, implicit; did you mean none?`,
		`app.toml:9:43: receive_locations.orders.endpoint.names[1]: is the number 2, want a string; put it in quotes: "2"`,
		`app.toml:16:14: send_ports.erp.endpoint.brokr: unknown key; did you mean broker?`,
		`app.toml:18:3: routes[0].to: is missing; add it (Send ports that get the matching messages)`,
		`app.toml:19:1: routes[0].when: is not a valid expression: column 1: unknown name "x"; the variables are location, adapter, context, and properties are written as context["ftp.name"]; see https://cel.dev for the syntax, and try routes with fairlead test route`,
	)
}

func TestJSONPositions(t *testing.T) {
	_, err := ParseDeployment("app.json", file(`
{
  "hosts": {"intake": {"clustered": true, "größe": 1, "drain_timeout" : 30}},
	"receive_locations": {"orders": {
		"host": "intake", "adapter": "ftp", "endpoint": {"address": ""},
		"to": ["erp",
			"epr"]}},
  "send_ports": {"erp": {"host": "intake", "adapter": "queue", "endpoint": {"broker": "\ud83d\ude00", "size": 1.5}}}
}
`), testFacts())
	wantFindings(t, err,
		`app.json:2:43: hosts.intake."größe": unknown key; known keys: address, anti_affinity, clustered, depends_on, drain_timeout, drill, failback, failover, group, limits, possible_owners, preferred_owners, restart, standby, start_timeout`,
		`app.json:2:73: hosts.intake.drain_timeout: is the number 30, want a duration such as 30s or 5m; add the unit, as in 30s`,
		`app.json:4:63: receive_locations.orders.endpoint.address: is empty; specify a value (Server, as host or host:port)`,
		`app.json:6:4: receive_locations.orders.to[1]: there is no send port "epr"; did you mean erp?`,
		`app.json:7:111: send_ports.erp.endpoint.size: is the number 1.5, want a whole number`,
	)
}

func TestFilesThatDoNotParse(t *testing.T) {
	for _, c := range []struct{ name, file, text, want string }{
		{"tab", "a.yaml", "hosts:\n  x:\n\tclustered: true\n", `a.yaml:3:1: the indentation contains a tab; indent with spaces`},
		{"bare reference", "a.yaml", "hosts: {}\nsend_ports:\n  x:\n    endpoint: {a: ${env:X}}\n", `a.yaml:4:19: invalid YAML: unquoted reference inside brackets; inside { } and [ ], quote it as "${...}"`},
		{"colon", "a.yaml", "hosts:\n  x: a: b\n", `a.yaml:2:3: invalid YAML: mapping values are not allowed in this context; check for a missing line break or wrong indentation near here; a string that contains ": " needs quotes`},
		{"asterisk", "a.yaml", "pattern: *.edi\n", `a.yaml:1:1: invalid YAML: did not find expected alphabetic or numeric character; a string that starts with * needs quotes, as in pattern: "*.edi"`},
		{"key twice", "a.yaml", "hosts: {}\nsend_ports: {}\nhosts: {}\n", `a.yaml:3:1: duplicate key "hosts", first defined on line 1; remove one of them`},
		{"two documents", "a.yaml", "hosts: {}\n---\nhosts: {}\n", `a.yaml:2:1: a second YAML document starts here (after ---); move it to a separate file`},
		{"list", "a.yaml", "- a\n", `a.yaml:1:1: contains a list, want keys and values; add at least hosts, receive_locations and send_ports; to run nothing, use hosts: {}`},
		{"alias to itself", "a.yaml", "hosts: &a {x: *a}\n", `a.yaml:1:15: alias *a contains itself; replace the alias with its values`},
		{"not a number", "a.yaml", "hosts: .nan\n", `a.yaml:1:8: is not a finite number; use a number such as 1.5`},
		{"tag", "a.yaml", "hosts: !!binary aGk=\n", `a.yaml:1:8: the tag "!!binary" is not supported; remove the tag`},
		{"not UTF-8", "a.yaml", "hosts: {}\n# caf\xe9\n", `a.yaml:2:6: contains invalid UTF-8 or a control character; save the file as UTF-8 without control characters`},
		{"JSON, comma", "a.json", "{\n  \"hosts\": {},\n}\n", `a.json:3:1: invalid JSON: invalid character '}' looking for beginning of object key string; check for a missing or extra comma, quote or brace at or just before this position`},
		{"JSON, cut off", "a.json", "{\n  \"hosts\": {", `a.json:2:13: invalid JSON: unexpected end of file; check for a missing or extra comma, quote or brace at or just before this position`},
		{"JSON, twice", "a.json", "{\"hosts\": {}, \"hosts\": {}}", `a.json:1:15: duplicate key "hosts", first defined on line 1; remove one of them`},
		{"TOML, quote", "a.toml", "[hosts.x]\ngroup = \"edi\n", `a.toml:2:13: invalid TOML: basic strings cannot have new lines; check for a missing quote, a missing bracket or a duplicate key`},
		{"TOML, twice", "a.toml", "[hosts.x]\n[hosts.x]\n", `a.toml:2:2: invalid TOML: table x already exists; check for a missing quote, a missing bracket or a duplicate key`},
		{"TOML, key twice", "a.toml", "[hosts.x]\ngroup = 'a'\ngroup = 'b'\n", `a.toml:3:1: invalid TOML: key group is already defined; check for a missing quote, a missing bracket or a duplicate key`},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := ParseDeployment(c.file, []byte(c.text), testFacts())
			if err == nil || !strings.Contains("\n"+err.Error()+"\n", "\n"+c.want+"\n") {
				t.Errorf("got\n%v\nwant\n%s", err, c.want)
			}
		})
	}
}

func TestExpansionLimits(t *testing.T) {
	bomb := "a: &a [x,x,x,x,x,x,x,x,x]\n"
	for c := 'b'; c < 'k'; c++ {
		p := string(c - 1)
		bomb += string(c) + ": &" + string(c) + " [*" + p + strings.Repeat(",*"+p, 8) + "]\n"
	}
	for name, text := range map[string]string{
		"bomb.yaml": bomb,
		"deep.yaml": "a: " + strings.Repeat("[", 2000) + strings.Repeat("]", 2000),
		"deep.json": strings.Repeat("[", 500_000),
		"deep.toml": "a = " + strings.Repeat("[", 500_000),
	} {
		if _, err := ParseDeployment(name, []byte(text), Facts{}); err == nil || !strings.Contains(err.Error(), "too ") {
			t.Errorf("%s: got %.200v, want it refused as too much", name, err)
		}
	}
}

func TestDidYouMean(t *testing.T) {
	known := []string{"directory", "pattern", "stable_for", "max_in_flight", "to", "tls"}
	for word, want := range map[string]string{
		"directroy": "directory", "dir": "directory", "Pattern": "pattern", "stableFor": "stable_for", "stable-for": "stable_for",
		"maxinflight": "max_in_flight", "tsl": "tls", "zebra": "", "x": "", "": "",
	} {
		if got := didYouMean(word, known); got != want {
			t.Errorf("%q: got %q, want %q", word, got, want)
		}
	}
}
