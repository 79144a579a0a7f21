package config

import (
	"errors"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/sdk"
)

const batchDeployment = `
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: ftp, endpoint: {address: "ftp.example:21"}, to: [daily]}
send_ports:
  daily:
    host: h
    adapter: file
    endpoint: {name: "{{batch.date}}"}
    rate: 1/s
    steps: [{step: each}]
    batch: {format: csv, max_bytes: 1KiB, max_age: 1d, steps: [{step: whole, with: {key: dummy-key, timeout: 1d}}]}
`

func batchFacts(t *testing.T) Facts {
	send, err := sdk.Schema[batchconfig.Settings]()
	if err != nil {
		t.Fatal(err)
	}
	f, anything := testFacts(), []byte(`{"type": "object"}`)
	f.Adapters["fairlead-batch"] = AdapterFacts{SendSchema: send, ReceiveSchema: []byte(`{"type": "object", "x-fairlead-context": ["batch.date"]}`), Exclusive: true}
	f.Adapters["file"] = AdapterFacts{
		SendSchema: []byte(`{"type": "object", "properties": {"name": {"type": "string", "examples": ["{{fairlead.id}}"]}}}`),
		Steps:      []StepFacts{{Name: "each", Schema: anything}, {Name: "whole", Schema: anything}},
	}
	return f
}

func TestBatchSectionExpands(t *testing.T) {
	d, err := ParseDeployment("app.yaml", file(batchDeployment), batchFacts(t))
	if err != nil {
		t.Fatal(err)
	}
	wantLines(t, d.Warnings)
	port, location, sender := d.SendPorts["daily"], d.ReceiveLocations["daily-batches"], d.SendPorts["daily-send"]
	got := asJSON(t, []any{port.Endpoint["max_bytes"], port.Rate, port.Steps, port.Batch, location.Endpoint, location.To, sender.Adapter, sender.Rate, sender.Steps})
	if want := `[1024,"",[{"step":"each"}],{"store":"daily"},{"store":"daily"},["daily-send"],"file","1/s",[{"step":"whole","with":{"key":"dummy-key","timeout":"1d"}}]]`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if shown, err := Redacted("app.yaml", file(batchDeployment), nil); err != nil || strings.Contains(string(shown), "dummy-key") {
		t.Errorf("redacted as %s, error %v", shown, err)
	}
	if draft, err := ParseDraftEndpoint("app.yaml", file(batchDeployment), batchFacts(t), "daily", false); err != nil || draft.Adapter != "file" {
		t.Errorf("a connection test would use %+v, error %v", draft, err)
	}
}

func TestBatchFindingsNameTheWrittenKeys(t *testing.T) {
	const other = "send_ports:\n  other: {host: h, adapter: file, endpoint: {}, "
	for _, c := range [][3]string{
		{"format: csv", "format: pdf", "send_ports.daily.batch.format"},
		{"format: csv", "format: csv, store: a.b", "send_ports.daily.batch.store"},
		{"format: csv", `format: csv, cron: "${env:TIME}"`, "send_ports.daily.batch.cron"},
		{"step: whole", "step: hole", "send_ports.daily.batch.steps[0].step"},
		{"1/s", "fast", "send_ports.daily.rate"},
		{"    host: h", "    host: x", "send_ports.daily.host"},
		{"batch.date", "ftp.name", "send_ports.daily.endpoint.name"},
		{"rate: 1/s", "backup: daily", "send_ports.daily"},
		{"  in:", "  daily-batches:", "receive_locations.daily-batches"},
		{"send_ports:", other + "batch: {format: zip, store: daily}}", "send_ports.daily.batch.store"},
		{"send_ports:", other + "batch: yes}", "send_ports.other.batch"},
		{"send_ports:", other + "claim_check: {port: third}}\n  third: {host: h, adapter: file, endpoint: {}, batch: {format: zip}}", "send_ports.other.claim_check.port"},
		{"send_ports:", "send_ports:\n  other: {host: h, adapter: fairlead-batch, endpoint: {format: zip}}", "send_ports.other.adapter"},
	} {
		source := strings.Replace(strings.Replace(batchDeployment, c[0], c[1], 1), "max_age: 1d, ", "", 1)
		_, err := ParseDeployment("app.yaml", file(source), batchFacts(t))
		if found, _ := errors.AsType[Findings](err); len(found) != 1 || found[0].Path != c[2] {
			t.Errorf("%s: want one finding at %s, got:\n%v", c[1], c[2], err)
		}
	}
	_, err := ParseDeployment("app.yaml", file(strings.Replace(batchDeployment, "clustered: true", "", 1)), batchFacts(t))
	if err == nil || !strings.Contains(err.Error(), "batches need a single owner") {
		t.Errorf("on a host that is not clustered: %v", err)
	}
}

func TestBatchStepsCannotMisreadCSV(t *testing.T) {
	f := batchFacts(t)
	adapter := f.Adapters["file"]
	for _, name := range []string{"convert", "validate"} {
		adapter.Steps = append(adapter.Steps, StepFacts{Name: name, Schema: []byte(`{"type": "object"}`)})
	}
	f.Adapters["file"] = adapter
	head, _, _ := strings.Cut(batchDeployment, "max_bytes")
	for before, want := range map[string]string{
		"steps: [":                 "",
		"delimiter: tab, steps: [": "",
		"delimiter: ^, steps: [":   "send_ports.daily.batch.steps[0].with",

		"header: false, steps: [": "send_ports.daily.batch.steps[0].with",

		"header: false, columns: [a], steps: [": "",

		"header: false, steps: [{step: convert, with: {from: csv, header: false}}, ":    "",
		"header: false, steps: [{step: validate, with: {format: csv, header: false}}, ": "send_ports.daily.batch.steps[1].with",
	} {
		_, err := ParseDeployment("app.yaml", file(head+before+"{step: convert, with: {from: csv}}]}\n"), f)
		if found, _ := errors.AsType[Findings](err); want == "" && err != nil || want != "" && (len(found) != 1 || found[0].Path != want) {
			t.Errorf("%s: want a finding at %q, got:\n%v", before, want, err)
		}
	}
}

func TestBatchHasTheFormatOfThePortsSteps(t *testing.T) {
	f := batchFacts(t)
	adapter := f.Adapters["file"]
	for _, name := range []string{"convert", "charset", "set"} {
		adapter.Steps = append(adapter.Steps, StepFacts{Name: name, Schema: []byte(`{"type": "object"}`)})
	}
	f.Adapters["file"] = adapter
	head, _, _ := strings.Cut(batchDeployment, "steps:")
	const convert = "step: convert, with: {to: csv, delimiter: semicolon, line_endings: crlf, bom: true}"
	for _, c := range []struct{ location, port, batch, want string }{
		{port: "{" + convert + "}", batch: "csv", want: `[";","crlf","charset"]`},
		{port: "{" + convert + "}, {step: set}", batch: "csv, steps: [{step: whole}]", want: `[";","crlf","charset","whole"]`},
		{port: "{" + convert + "}", batch: "csv, delimiter: tab, line_endings: lf, steps: [{step: charset}]", want: `["tab","lf","charset"]`},
		{port: "{" + convert + "}, {step: charset, with: {to: UTF-8}}", batch: "lines", want: `[null,"crlf"]`},
		{port: "{" + convert + "}, {step: each}", batch: "csv", want: `[null,null]`},
		{port: "{" + convert + "}", batch: "zip", want: `[null,null]`},
		{port: "{" + convert + ", when: 'true'}", batch: "csv", want: `[null,null,"send_ports.daily.batch"]`},
		{port: "{" + convert + "}", batch: "csv, steps: [{step: convert}]", want: `[null,null,"convert"]`},
		{location: "{" + convert + "}", batch: "csv", want: `[null,null,"send_ports.daily.batch"]`},
	} {
		source := strings.Replace(head, "to: [daily]", "to: [daily], steps: ["+c.location+"]", 1)
		d, err := ParseDeployment("app.yaml", file(source+"steps: ["+c.port+"]\n    batch: {format: "+c.batch+"}\n"), f)
		if err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		settings := d.SendPorts["daily"].Endpoint
		got := []any{settings["delimiter"], settings["line_endings"]}
		for _, step := range d.SendPorts["daily-send"].Steps {
			got = append(got, step.Step)
		}
		for _, warning := range d.Warnings {
			got = append(got, warning.Path)
		}
		if asJSON(t, got) != c.want {
			t.Errorf("%+v: got %s", c, asJSON(t, got))
		}
	}
	_, err := ParseDeployment("app.yaml", file(strings.NewReplacer("step: each", convert, "step: whole", "step: hole").Replace(batchDeployment)), f)
	if found, _ := errors.AsType[Findings](err); len(found) != 1 || found[0].Path != "send_ports.daily.batch.steps[0].step" {
		t.Errorf("a mistake after the inherited step: %v", err)
	}
}
