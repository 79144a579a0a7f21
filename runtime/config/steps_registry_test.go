package config

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestBinaryRecordsAreNeverCutOrJoined(t *testing.T) {
	const (
		decode     = "{step: registry, with: {action: decode}}"
		encode     = "{step: registry, with: {action: encode}}"
		decodeBulk = "{step: registry, with: {action: decode, format: records}}"
		encodeBulk = "{step: registry, with: {action: encode, format: records}}"
		encodeKey  = "{step: registry, with: {action: encode, key_subject: a}}"
		lines      = "{step: split, with: {format: lines}}"
		batches    = "batch: {format: records}"
		splits     = "split: {format: records}"
	)
	for _, c := range []struct{ source, first, last, destination, want string }{
		{"", decode, encode, "", ""},
		{batches, decodeBulk, encodeBulk, splits, ""},
		{"", decode + "," + lines, encode, "", ""},
		{"batch: {}", "{step: convert}", encode + ",{step: command}", "split: {}", ""},
		{"batch: {}", decode, "", "", "error: cannot decode the batches"},
		{"batch: {}", "{step: filter}," + decodeBulk, "", "", "error: cannot decode the batches"},
		{"batch: {}", "", decode, "", "error: cannot decode the batches"},
		{batches, decode, "", "", "error: decodes one record"},
		{"", decodeBulk, "", "", "warning: expects batches"},
		{"", "", encode, "split: {}", "error: writes binary records"},
		{"", "", encode + ",{step: set}", "split: {}", "error: writes binary records"},
		{"", encode, "", "split: {}", "error: writes binary records"},
		{"", "", encode, splits, "error: writes one record"},
		{"", "", encodeBulk, "", "warning: writes a line for each record"},
		{"", "", encodeKey, "key: a", "error: has no effect"},
		{"", "", encode, "}, batch: {format: lines", "error: writes binary records"},
		{"", encode + "," + lines, "", "", "error: would cut binary records"},
		{"", lines + "," + decode, "", "", "error: would cut binary records"},
	} {
		source := fmt.Sprintf(`
receive_locations:
  in: {adapter: queue, endpoint: {%s}, steps: [%s], to: [out]}
send_ports:
  out: {adapter: queue, steps: [%s], endpoint: {%s}}`, c.source, c.first, c.last, c.destination)
		var found Findings
		if d, err := ParseDeployment("app.yaml", []byte(source), Facts{}); err == nil {
			found = d.Warnings
		} else if !errors.As(err, &found) {
			t.Fatal(err)
		}
		found = found[1:] // the first is about the missing adapters
		severity, problem, _ := strings.Cut(c.want, ": ")
		matches := len(found) == 1 && string(found[0].Severity) == severity && strings.Contains(found[0].String(), problem)
		if c.want == "" && len(found) > 0 || c.want != "" && !matches {
			t.Errorf("%s\ngot %v, want %q", source, found, c.want)
		}
	}
}
