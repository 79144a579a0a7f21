package jq

import (
	"strings"
	"testing"
)

func TestClassesCoverAllScripts(t *testing.T) {
	const input = `"Müller & Söhne\u00a0GmbH, Ärger [1]"`
	for source, want := range map[string]string{
		`gsub("[^\\w ]"; "")`:                            `"Müller  SöhneGmbH Ärger 1"`,
		`[splits("\\s+")] | length`:                      `6`,
		`[scan("[[:upper:]][[:lower:]]+")] | join("")`:   `"MüllerSöhneGmbÄrger"`,
		`gsub("[\\W\\d]+"; "_")`:                         `"Müller_Söhne_GmbH_Ärger_"`,
		`[test("^\\w+ &"), test(["^\\w+ &", "i"])]`:      `[true,true]`,
		`[test("^[\\s\\S]*$"), test("\\Q\\w\\E|\\\\w")]`: `[true,false]`,
		`[scan("[][]|\\[\\w")] | join("")`:               `"[]"`,
		`[test("\\bGmbH\\b"), test("\\bGmb\\b")]`:        `[true,false]`,
	} {
		if got := evaluate(source, input); got != want {
			t.Errorf("%s: got %s, want %s", source, got, want)
		}
	}
	for _, source := range []string{`test("\\bÄrger")`, `gsub("\\b(?<c>\\w)"; .c | ascii_upcase)`, `try scan("\\b\\w+\\b") catch 0`} {
		if got := evaluate(source, input); !strings.Contains(got, "know only ASCII") {
			t.Errorf("%s: got %s, want a refusal", source, got)
		}
	}
}
