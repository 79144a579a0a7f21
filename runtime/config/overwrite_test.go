package config

import (
	"fmt"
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
		d, err := ParseDeployment("app.yaml", file(placing+endpoint+"}\n"), facts)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(fmt.Sprint(d.Warnings), "is not unique per message, and if_exists defaults to replace"); got != want {
			t.Errorf("%s: got warnings %v, want the warning: %t", endpoint, d.Warnings, want)
		}
		if _, err := ParseDeployment("app.yaml", file(placing+endpoint+"}\ndefaults: 0.6"), facts); (err != nil) != want {
			t.Errorf("%s: got %v with the defaults of 0.6, want an error: %t", endpoint, err, want)
		}
	}
}
