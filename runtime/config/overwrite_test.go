package config

import (
	"strings"
	"testing"
)

func TestNamesThatCanRepeatNeedAnExplicitPolicy(t *testing.T) {
	facts := testFacts()
	facts.Adapters["disk"] = AdapterFacts{SendSchema: []byte(testPlacing)}
	for endpoint, want := range map[string]bool{
		`name: "{{ftp.name}}"`:                     true,
		`name: "{{filename}}"`:                     true,
		`name: "{{now:2006}}-{{ftp.name}}"`:        true,
		`name: "{{ftp.name}}", if_exists: replace`: false,
		`name: "{{ftp.name}}", if_exists: fail`:    false,
		`name: "{{ftp.name}}", latest_only: true`:  false,
		`name: "{{fairlead.id}}-{{ftp.name}}"`:     false,
		`name: "${env:NAME}"`:                      false,
		`comment: "the default name is unique"`:    false,
	} {
		_, err := ParseDeployment("app.yaml", file(placing+endpoint+"}\n"), facts)
		if (err != nil) != want || want && !strings.Contains(err.Error(), "is not unique per message, and if_exists defaults to replace") {
			t.Errorf("%s: got %v, want the error: %t", endpoint, err, want)
		}
	}
}
