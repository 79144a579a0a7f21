package config

import (
	"slices"
	"strings"
	"testing"
)

func TestDifference(t *testing.T) {
	const before = `
hosts: {intake: {clustered: true}, old: {clustered: true}}
receive_locations:
  orders: {host: intake, adapter: ftp, endpoint: {address: a, password: hunter2, directory: /in}, to: [erp]}
  more: {host: old, adapter: ftp, endpoint: {address: b}, to: [erp]}
send_ports:
  erp: {host: intake, adapter: queue, endpoint: {broker: "nats://acme:hunter2@b"}}
routes:
  - {name: big, when: 'location == "orders" && true', to: [erp]}
  - {when: 'location == "more"', to: [erp]}
`
	after := strings.NewReplacer(
		"hunter2", "hunter3", "directory: /in", "directory: /new", "to: [erp]}\n  more", "schedule: {every: 45s}, to: [erp]}\n  further",
		", old: {clustered: true}", "", "&& true", "&& false", "{when: 'location == \"more\"'", "{when: 'location == \"further\"'", "host: old", "host: intake", "hunter2@b", "hunter3@c",
	).Replace(before)
	parse := func(text string) *Deployment {
		t.Helper()
		d, err := ParseDeployment("app.yaml", []byte(text), testFacts())
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	one, two := parse(before), parse(after)
	got, err := Difference(one, two, testFacts().Adapters)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"host old: removed",
		"receive location further: added",
		"receive location more: removed",
		"receive location orders: endpoint.directory is /new, was /in",
		"receive location orders: endpoint.password has changed",
		"receive location orders: schedule.every is 45s, was 30s",
		"send port erp: endpoint.broker has changed",
		`route big: when is location == "orders" && false, was location == "orders" && true`,
		`route location == "further": added`,
		`route location == "more": removed`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if same, err := Difference(one, parse(before), nil); err != nil || len(same) != 0 {
		t.Errorf("the same deployment differs: %v, %v", same, err)
	}
	// For an unknown adapter, any value may be secret.
	blind, err := Difference(one, two, nil)
	if text := strings.Join(blind, "\n"); err != nil || strings.Contains(text, "hunter") || strings.Contains(text, "/new") {
		t.Errorf("without adapters: %s, %v", text, err)
	}
	first, err := Difference(nil, one, testFacts().Adapters)
	if err != nil || !slices.Contains(first, "receive location orders: added") {
		t.Errorf("the first deployment: %v, %v", first, err)
	}
}

func TestLineDiffs(t *testing.T) {
	adapters := map[string]AdapterFacts{"steps": {Steps: []StepFacts{{
		Name:   "map",
		Schema: []byte(`{"type": "object", "properties": {"program": {"type": "string"}, "key": {"type": "string", "writeOnly": true}}}`),
	}}}}
	deployment := func(rate string) *Deployment {
		secret := "CANARY\n" + rate
		with := map[string]any{"program": "a\nb\nc\ntax: " + rate + "\nhttps://u:CANARY@h/\n", "key": secret}
		return &Deployment{
			SendPorts: map[string]SendPort{"erp": {Steps: []Step{{Step: "map", With: with}}}},
			Files:     map[string][]byte{"key.pem": []byte(secret), "tax.jq": []byte(rate)},
		}
	}
	want := []string{
		"send port erp: step 1 (map): with.key has changed",
		"send port erp: step 1 (map): with.program has changed",
		"  @ line 2", "    b", "    c", "  - tax: 19", "  + tax: 21", "    https://***@h/",
		"file key.pem: content has changed (9 bytes, was 9)",
		"file tax.jq: content has changed (2 bytes, was 2)",
	}
	if got, err := Difference(deployment("19"), deployment("21"), adapters); err != nil || !slices.Equal(got, want) {
		t.Errorf("for a viewer: got %q, %v", got, err)
	}
	want = append(want, "  - 19", "  + 21")
	if got, err := DifferenceWithFiles(deployment("19"), deployment("21"), adapters); err != nil || !slices.Equal(got, want) {
		t.Errorf("for a deployer: got %q, %v", got, err)
	}
	for count, note := range map[int]string{100_000: "more lines", 600_000: "larger than 1 MiB"} {
		got, err := Difference(deployment(strings.Repeat("x\n", count)), deployment(strings.Repeat("y\n", count)), adapters)
		if err != nil || len(got) > 210 || !strings.Contains(strings.Join(got, "\n"), note) {
			t.Errorf("%d changed lines: got %d lines, %v", count, len(got), err)
		}
	}
}
