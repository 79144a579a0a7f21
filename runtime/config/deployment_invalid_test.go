package config

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// Each row changes one place of goodDeployment, whose first line is line 1.
func TestInvalidDeployments(t *testing.T) {
	for _, c := range []struct {
		name, old, new string
		want           []string
	}{
		{"misspelt key", "clustered: true", "clusterd: true", []string{
			`app.yaml:2:12: hosts.intake.clusterd: unknown key; did you mean clustered?`}},
		{"misspelt section", "send_ports:", "sendports:", []string{
			`app.yaml:10:1: sendports: unknown key; did you mean send_ports?`}},
		{"key of the schedule beside it", "to: [erp]", "to: [erp]\n    every: 5s", []string{
			`app.yaml:10:5: receive_locations.orders.every: unknown key; it belongs under schedule`}},
		{"property of the adapter beside endpoint", "to: [erp]", "to: [erp]\n    directory: /out", []string{
			`app.yaml:10:5: receive_locations.orders.directory: unknown key; known keys: adapter, attention_after, claims, delivery, description, enabled, endpoint, expect, failed_to, for_each, host, keep, max_in_flight, on_bad_part, on_failure, order_by, ordered, record_order, reply_from, schedule, settle_after, source, start, steps, to, track, was; the adapter's own properties belong under endpoint`}},
		{"wrong types", "clustered: true", `clustered: yes, drain_timeout: 30, group: 7`, []string{
			`app.yaml:2:23: hosts.intake.clustered: is the string "yes", want true or false; use true without quotes`,
			`app.yaml:2:43: hosts.intake.drain_timeout: is the number 30, want a duration such as 30s or 5m; add the unit, as in 30s`,
			`app.yaml:2:54: hosts.intake.group: is the number 7, want a string; put it in quotes: "7"`}},
		{"unit that does not exist", "to: [erp]", "to: [erp]\n    schedule: {every: 5 moons}", []string{
			`app.yaml:10:23: receive_locations.orders.schedule.every: is "5 moons", want a duration; for example, 30s or 5m`}},
		{"a word where a list belongs", "to: [erp]", "to: erp", []string{
			`app.yaml:9:9: receive_locations.orders.to: is the string "erp", want a list; use ["erp"]`}},
		{"no send ports", "to: [erp]", "to: []", []string{
			`app.yaml:9:5: receive_locations.orders.to: names no send port, and there are no routes; list the send ports that get every item, or add routes`}},
		{"to left out", "    to: [erp]\n", "", []string{
			`app.yaml:5:3: receive_locations.orders.to: names no send port, and there are no routes; list the send ports that get every item, or add routes`}},
		{"the same port twice", "to: [erp]", "to: [erp, erp]", []string{
			`app.yaml:9:15: receive_locations.orders.to[1]: send port "erp" is listed twice; remove one of them`}},
		{"unknown port", "to: [erp]", "to: [erp, epr]", []string{
			`app.yaml:9:15: receive_locations.orders.to[1]: there is no send port "epr"; did you mean erp?`}},
		{"unknown host", "host: outbound", "host: outbond", []string{
			`app.yaml:12:11: send_ports.erp.host: there is no host "outbond"; did you mean outbound?`}},
		{"unknown adapter", "adapter: ftp", "adapter: sftp", []string{
			`app.yaml:7:14: receive_locations.orders.adapter: there is no adapter "sftp"; did you mean ftp?`}},
		{"adapter that cannot receive", "adapter: ftp", "adapter: file", []string{
			`app.yaml:7:14: receive_locations.orders.adapter: adapter file cannot receive; use another adapter, or put it under send_ports`}},
		{"adapter that cannot send", "adapter: queue", "adapter: ftp", []string{
			`app.yaml:13:14: send_ports.erp.adapter: adapter ftp cannot send; use another adapter, or put it under receive_locations`}},
		{"unknown owner", "clustered: true", "clustered: true, possible_owners: [node-a, node-x]", []string{
			`app.yaml:2:55: hosts.intake.possible_owners[1]: there is no node "node-x"; known nodes: node-a, node-b, node-c`}},
		{"owner twice", "clustered: true", "clustered: true, possible_owners: [node-a, node-a]", []string{
			`app.yaml:2:55: hosts.intake.possible_owners[1]: node "node-a" is listed twice; remove one of them`}},
		{"preferred owner that is not possible", "clustered: true", "clustered: true, possible_owners: [node-a], preferred_owners: [node-b]", []string{
			`app.yaml:2:75: hosts.intake.preferred_owners[0]: preferred owner node-b is not in possible_owners, so it can never own the host; add it there, or remove it here`}},
		{"group that no node may own", "  outbound: {}", "  intake2: {clustered: true, group: intake, possible_owners: [node-b]}\n  intake3: {clustered: true, group: intake, possible_owners: [node-a]}\n  outbound: {}", []string{
			`app.yaml:4:45: hosts.intake3.possible_owners: no node may own all hosts of group intake: this list has no node in common with hosts.intake2.possible_owners (app.yaml:3:45); name a node that both allow, or separate the groups`}},
		{"names", "  outbound: {}", "  outbound: {}\n  Big_Host: {clustered: true, group: -x}", []string{
			`app.yaml:4:3: hosts.Big_Host: "Big_Host" is not a valid name; names have up to 63 lowercase letters, digits and dashes, and start with a letter or digit, such as big-host`,
			`app.yaml:4:38: hosts.Big_Host.group: "-x" is not a valid name; names have up to 63 lowercase letters, digits and dashes, and start with a letter or digit, such as x`}},
		{"exclusive adapter on every node", "clustered: true", "clustered: false", []string{
			`app.yaml:6:11: receive_locations.orders.host: host intake is not clustered, so every node would run this location, and ftp cannot lock items at the source: items would be received more than once; set clustered: true on host intake (line 2)`}},
		{"exclusive adapter, clustered left out", "clustered: true}", "}\n  x: {clustered: true}", []string{
			`app.yaml:7:11: receive_locations.orders.host: host intake is not clustered, so every node would run this location, and ftp cannot lock items at the source: items would be received more than once; set clustered: true on host intake (line 2)`}},
		{"polling too often", "to: [erp]", "to: [erp]\n    schedule: {every: 99ms}", []string{
			`app.yaml:10:23: receive_locations.orders.schedule.every: poll interval "99ms" is too short; use at least 100ms; 30s suits most sources`}},
		{"durations beyond all measure", "to: [erp]", "to: [erp]\n    schedule: {every: 99999999h}", []string{
			`app.yaml:10:23: receive_locations.orders.schedule.every: is "99999999h", which exceeds the maximum duration; use 2562047h or less`}},
		{"the same in an endpoint", "to: [erp]", "to: [erp]\n  more: {host: intake, adapter: ftp, to: [erp], endpoint: {address: x, timeout: 99999999h}}", []string{
			`app.yaml:10:81: receive_locations.more.endpoint.timeout: is "99999999h", which exceeds the maximum duration; use 2562047h or less`}},
		{"out of range", "to: [erp]", "to: [erp]\n    max_in_flight: 0", []string{
			`app.yaml:10:20: receive_locations.orders.max_in_flight: is 0, want 1 or more`}},
		{"retry", `endpoint: {broker: "nats://queue.example:4222"}`, "endpoint: {broker: b}\n    retry: {attempts: -1, interval: -5s, backoff: 0.5}\n    in_doubt: resent", []string{
			`app.yaml:15:23: send_ports.erp.retry.attempts: is -1, want 0 or more`,
			`app.yaml:15:37: send_ports.erp.retry.interval: is "-5s", want a duration; for example, 30s or 5m`,
			`app.yaml:15:51: send_ports.erp.retry.backoff: is 0.5, want 1 or more`,
			`app.yaml:16:15: send_ports.erp.in_doubt: is "resent", want one of resend, suspend; did you mean resend?`}},
		{"the same source twice", "send_ports:", "  again:\n    host: intake\n    adapter: ftp\n    endpoint: {directory: ., address: \"ftp.example:21\", password: \"${env:X}\"}\n    to: [erp]\nsend_ports:", []string{
			`app.yaml:13:5: receive_locations.again.endpoint: is the same source as receive_locations.orders.endpoint (app.yaml:8:5): the locations would compete for items; remove one of them, or make them select different items`}},
		{"reference outside of an endpoint", "host: outbound", `host: "${env:HOST}"`, []string{
			`app.yaml:12:11: send_ports.erp.host: references are only allowed in endpoint properties; use a literal value`}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if !strings.Contains(goodDeployment, c.old) {
				t.Fatalf("%q is not in the deployment", c.old)
			}
			_, err := ParseDeployment("app.yaml", file(strings.Replace(goodDeployment, c.old, c.new, 1)), testFacts())
			wantFindings(t, err, c.want...)
		})
	}
}

func TestInvalidHosts(t *testing.T) {
	_, err := ParseDeployment("app.yaml", file(`
hosts:
  intake:
    clustered: true
    failback: {window: "22:00-04:00", timezone: Europe/Paris}
    restart: {max: 1, within: 15m}
    failover: {max: 2, within: 6h, retry_after: 1h}
    anti_affinity: []
    limits: {memory: 256MB, cpu: 2}
  other: {clustered: true, failback: immediate}
  third: {failback: nevr}
receive_locations:
  orders:
    host: intake
    adapter: ftp
    endpoint: {address: a, password: "${secret:x}"}
    to: [erp]
send_ports:
  erp: {host: other, adapter: queue, endpoint: {broker: b}}
`), testFacts())
	wantFindings(t, err,
		`app.yaml:8:22: hosts.intake.limits.memory: "256MB" is ambiguous: it can mean 256000000 or 268435456 bytes; use 256000000 or 268435456`,
		`app.yaml:8:29: hosts.intake.limits.cpu: unknown key; known keys: memory`,
		`app.yaml:10:21: hosts.third.failback: is "nevr", want one of never, immediate; did you mean never?`,
	)
}

func TestMissingClusterSecretIsRejected(t *testing.T) {
	const file = `
hosts: {intake: {clustered: true}}
receive_locations:
  orders: {host: intake, adapter: ftp, endpoint: {address: a, password: "${secret:bank}"}, to: [erp]}
send_ports: {erp: {host: intake, adapter: queue, endpoint: {broker: b}}}
`
	facts := testFacts()
	if _, err := ParseDeployment("app.yaml", []byte(file), facts); err != nil {
		t.Errorf("where the secrets are not known: %v", err)
	}
	facts.Secrets = []string{"bank"}
	if _, err := ParseDeployment("app.yaml", []byte(file), facts); err != nil {
		t.Error(err)
	}
	facts.Secrets = []string{}
	_, err := ParseDeployment("app.yaml", []byte(file), facts)
	wantFindings(t, err, `app.yaml:4:73: receive_locations.orders.endpoint.password: the cluster has no secret "bank"; create it with: fairlead secret set bank`)
}

func TestInvalidEndpointProperties(t *testing.T) {
	_, err := ParseDeployment("app.yaml", file(`
hosts:
  intake: {clustered: true}
receive_locations:
  first:
    host: intake
    adapter: ftp
    endpoint:
      adress: a
      tls: explict
      connections: ${env:CONNECTIONS}
      timeout: 30
      passive: "no"
      directory: [a]
      password: 12345
      headers: {a: 1}
      names: [x, 2]
      pattern:
      cheese: gouda
    to: [erp]
  second:
    host: intake
    adapter: ftp
    endpoint:
      address: ""
      connections: 65
      user: ${HOME}
      directory: ${env:1X}
      pattern: ${file:relative}
      password: ab${cd
      timeout: ${env:TIMEOUT}
      tls: $${x}
    to: [erp]
  third: {host: intake, adapter: ftp, endpoint: {}, to: [erp]}
  fourth: {host: intake, adapter: ftp, to: [erp]}
  fifth: {host: intake, adapter: ftp, endpoint: text, to: [erp]}
send_ports:
  erp: {host: intake, adapter: queue, endpoint: {broker: b, size: "7", weight: 1e3}}
`), testFacts())
	const forms = "; use ${secret:NAME}, ${env:NAME}, ${file:/path} or ${command:NAME}, or $${ for a literal ${"
	wantFindings(t, err,
		`app.yaml:8:7: receive_locations.first.endpoint.adress: unknown key; did you mean address?`,
		`app.yaml:9:12: receive_locations.first.endpoint.tls: is "explict", want one of none, explicit, implicit; did you mean explicit?`,
		`app.yaml:10:20: receive_locations.first.endpoint.connections: a reference yields a string, want a whole number; use a literal value`,
		`app.yaml:11:16: receive_locations.first.endpoint.timeout: is the number 30, want a duration such as 30s or 5m; add the unit, as in 30s`,
		`app.yaml:12:16: receive_locations.first.endpoint.passive: is the string "no", want true or false; use false without quotes`,
		`app.yaml:13:7: receive_locations.first.endpoint.directory: is a list, want a string; use a single value, without brackets`,
		`app.yaml:14:17: receive_locations.first.endpoint.password: has a value, want a string; put it in quotes`,
		`app.yaml:15:20: receive_locations.first.endpoint.headers.a: is the number 1, want a string; put it in quotes: "1"`,
		`app.yaml:16:18: receive_locations.first.endpoint.names[1]: is the number 2, want a string; put it in quotes: "2"`,
		`app.yaml:17:15: receive_locations.first.endpoint.pattern: has no value; specify a string, or remove the key`,
		`app.yaml:18:7: receive_locations.first.endpoint.cheese: unknown key; known keys: address, connections, directory, headers, names, passive, password, pattern, timeout, tls, user`,
		`app.yaml:24:16: receive_locations.second.endpoint.address: is empty; specify a value (Server, as host or host:port)`,
		`app.yaml:25:20: receive_locations.second.endpoint.connections: is 65, want 64 or less`,
		`app.yaml:26:13: receive_locations.second.endpoint.user: contains an unknown kind of reference`+forms,
		`app.yaml:27:18: receive_locations.second.endpoint.directory: contains a reference with an invalid variable name; use ${env:NAME} with only letters, digits and underscores`,
		`app.yaml:28:16: receive_locations.second.endpoint.pattern: contains a file reference with a relative path; use ${file:/path} with an absolute path`,
		`app.yaml:29:17: receive_locations.second.endpoint.password: contains ${ without a closing }`+forms,
		`app.yaml:31:12: receive_locations.second.endpoint.tls: is "$${x}", want one of none, explicit, implicit`,
		`app.yaml:33:39: receive_locations.third.endpoint.address: is missing; add it (Server, as host or host:port)`,
		`app.yaml:34:3: receive_locations.fourth.endpoint: is missing; add it (The adapter's properties, listed by fairlead adapter describe)`,
		`app.yaml:35:49: receive_locations.fifth.endpoint: is the string "text", want a mapping; put its keys on indented lines below it`,
		`app.yaml:37:67: send_ports.erp.endpoint.size: is the string "7", want a whole number; use 7 without quotes`,
	)
}

func TestFindingsShowNoSecrets(t *testing.T) {
	for _, value := range []string{`hunter2`, `[hunter2]`, `{a: hunter2}`, `"${hunter2}"`, `"${env:hunter2 x}"`, `"${file:hunter2}"`, `"hunter2${"`, `"x${secret:hunter2 }"`} {
		text := strings.Replace(goodDeployment, `{address: "ftp.example:21"}`, `{address: a, connections: x, password: `+value+`}`, 1)
		_, err := ParseDeployment("app.yaml", file(text), testFacts())
		if err == nil {
			t.Fatalf("%s was accepted", value)
		}
		if strings.Contains(err.Error(), "hunter2") {
			t.Errorf("password: %s\nis shown: %v", value, err)
		}
	}
	text := strings.Replace(goodDeployment, `endpoint: {broker: "nats://queue.example:4222"}`, `in_doubt: nats://user:hunter2@queue
    endpoint: {broker: b}`, 1)
	_, err := ParseDeployment("app.yaml", file(text), testFacts())
	wantFindings(t, err, `app.yaml:14:15: send_ports.erp.in_doubt: is "nats://***@queue", want one of resend, suspend`)
}

// A number that should be a string is shown as typed, because its parsed value can differ: the
// permissions 0640 would appear as 416.
func TestNumbersAreShownAsTheyWereTyped(t *testing.T) {
	for _, c := range []struct{ name, file, text, want string }{
		{"octal", "app.yaml", "directory: 0640", `is the number 0640, want a string; put it in quotes: "0640"`},
		{"leading zeros", "app.yaml", "user: 007", `is the number 007, want a string; put it in quotes: "007"`},
		{"trailing zero", "app.yaml", "user: 1.10", `is the number 1.10, want a string; put it in quotes: "1.10"`},
		{"truth value", "app.yaml", "user: True", `is the boolean true, want a string; put it in quotes: "True"`},
		{"secret", "app.yaml", "password: 0123", `has a value, want a string; put it in quotes`},
		{"number that some read as octal", "app.yaml", "connections: 010", `010 is ambiguous: it can mean 10 or, in octal, 8; use 10 or 8, or quote it if it is a string`},
		{"number that is the same either way", "app.yaml", "connections: 07", ""},
		{"out of range", "app.yaml", "connections: 0200", `is 0200, want 64 or less`},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := strings.Replace(goodDeployment, `endpoint: {address: "ftp.example:21"}`, `endpoint: {address: "ftp.example:21", `+c.text+"}", 1)
			_, err := ParseDeployment(c.file, file(text), testFacts())
			if c.want == "" {
				wantFindings(t, err)
				return
			}
			key, _, _ := strings.Cut(c.text, ":")
			wantFindings(t, err, fmt.Sprintf("app.yaml:8:%d: receive_locations.orders.endpoint.%s: %s", 45+len(key), key, c.want))
		})
	}
}

func TestNumbersAreShownAsTheyWereTypedInOtherFormats(t *testing.T) {
	for name, text := range map[string]string{
		"app.json": `{"hosts": {"x": {"clustered": true, "group": 1.10}}}`,
		"app.toml": "[hosts.x]\nclustered = true\ngroup = 1.10\n",
	} {
		_, err := ParseDeployment(name, []byte(text), testFacts())
		if err == nil || !strings.Contains(err.Error(), `is the number 1.10, want a string; put it in quotes: "1.10"`) {
			t.Errorf("%s: got %v, want the number as it was typed", name, err)
		}
	}
}

// A broken generator can produce thousands of identical mistakes.
func TestLongFindingListsAreTruncated(t *testing.T) {
	var ports strings.Builder
	for i := range 100_000 {
		fmt.Fprintf(&ports, ", p%d", i)
	}
	_, err := ParseDeployment("app.yaml", file(strings.Replace(goodDeployment, "to: [erp]", "to: [erp"+ports.String()+"]", 1)), testFacts())
	var found Findings
	if !errors.As(err, &found) {
		t.Fatal(err)
	}
	if n := found.Errors(); n != 100_000 || len(found) != 101 {
		t.Fatalf("got %d errors in %d findings, want 100000 in 101", n, len(found))
	}
	wantFindings(t, Findings{found[0], found[99], found[100]},
		`app.yaml:9:15: receive_locations.orders.to[1]: there is no send port "p0"; send ports: erp`,
		`app.yaml:9:500: receive_locations.orders.to[100]: there is no send port "p99"; send ports: erp`,
		`app.yaml: has 99900 more problems; fix the ones above first`)
}

func TestManyWarningsHideNoError(t *testing.T) {
	var fs Findings
	for i := range 1000 {
		fs = append(fs, Finding{Severity: Warning, File: "app.yaml", Line: i + 1, Problem: "is not used"})
	}
	fs = append(fs, Finding{Severity: Error, File: "app.yaml", Line: 2000, Problem: "is wrong"}).listed()
	if n := len(fs); n != 101 || fs[98].Line != 99 || fs[99].Severity != Error || fs[100].Unlisted != 901 || fs[100].Severity != Warning || fs.Errors() != 1 {
		t.Errorf("got %d findings, the last %+v", n, fs[max(0, n-3):])
	}
}
