package config

import (
	"fmt"
	"strings"
	"testing"
)

func outboxFile(settings string) string {
	return `
receive_locations:
  in: {adapter: sql, endpoint: {outbox: events}, to: [out], ` + settings + `}
send_ports:
  out: {adapter: file}
  spare: {adapter: file, backup: out}
`
}

func TestOutboxIsOrderedByDefault(t *testing.T) {
	const stored = `{"defaults": "0.8", "receive_locations": {"in": {"adapter": "sql", "endpoint": {"outbox": "events"}, "ordered": false, "on_failure": "suspend"}}}`
	for settings, want := range map[string]string{
		"":                     "true hold",
		"order_by: location":   "true hold",
		"ordered: true":        "true hold",
		"on_failure: suspend":  "true suspend",
		"ordered: false":       "false suspend",
		"record_order: ignore": "false suspend",
	} {
		source := outboxFile(settings)
		parsed, err := ParseDeployment("app.yaml", []byte(source), Facts{})
		if err != nil {
			t.Fatal(err)
		}
		for kind, d := range map[string]*Deployment{"parsed": parsed, "stored": decodeStored(t, storedFile{source: source, parsed: stored})} {
			if l := d.ReceiveLocations["in"]; fmt.Sprint(l.Ordered, " ", l.OnFailure) != want {
				t.Errorf("%s with %q: got %t %s, want %s", kind, settings, l.Ordered, l.OnFailure, want)
			}
		}
	}
}

func TestSettingThatBreaksTheOrderOfAnOutboxGetsARemedy(t *testing.T) {
	for _, source := range []string{
		outboxFile("max_in_flight: 8"), outboxFile("delivery: at-least-once"), strings.Replace(outboxFile(""), "[out]", "[spare]", 1),
	} {
		if _, err := ParseDeployment("app.yaml", []byte(source), Facts{}); !strings.Contains(fmt.Sprint(err), "set ordered: false") {
			t.Errorf("%s: got %v", source, err)
		}
		source = strings.Replace(source, "to:", "ordered: false, to:", 1)
		if _, err := ParseDeployment("app.yaml", []byte(source), Facts{}); err != nil {
			t.Errorf("%s: %v", source, err)
		}
	}
}

func TestOnlyHL7PartsAreOrdered(t *testing.T) {
	split := func(format string) []Step { return []Step{{Step: "split", With: map[string]any{"format": format}}} }
	for i, l := range []ReceiveLocation{{Steps: split("hl7")}, {Steps: split("hl7"), RecordOrder: ignoreRecords}, {Steps: split("csv")}} {
		if got := l.OrdersParts(); got != (i == 0) {
			t.Errorf("%+v: got %t", l, got)
		}
	}
}

func TestBatchesOfRecordsHoldByDefault(t *testing.T) {
	for settings, want := range map[string]string{
		"":                        "false hold",
		"on_failure: hold":        "false hold",
		"on_failure: suspend":     "false suspend",
		"ordered: true":           "true hold",
		"record_order: ignore":    "false suspend",
		"delivery: at-least-once": "set on_failure: suspend",
	} {
		source := strings.Replace(outboxFile(settings), "sql, endpoint: {outbox: events}", "queue, endpoint: {batch: {format: records}}", 1)
		d, err := ParseDeployment("app.yaml", []byte(source), Facts{})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(d.ReceiveLocations["in"].Ordered, " ", d.ReceiveLocations["in"].OnFailure)
		}
		if !strings.HasSuffix(got, want) {
			t.Errorf("%q: got %s, want %s", settings, got, want)
		}
	}
}
