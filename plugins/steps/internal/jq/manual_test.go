package jq

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

func TestStrictKeepsTheResultsOfJqsManual(t *testing.T) {
	tooltest.Require(t, "gzip")
	page, err := os.ReadFile(filepath.Join(cmp.Or(os.Getenv("SERVERS_ROOT"), "/opt/test-servers"), "usr/share/man/man1/jq.1.gz"))
	if err != nil {
		t.Skip("needs jq's manual: run integration/servers/install jq-manual")
	}
	unescape := strings.NewReplacer(`\.`, ".", `\-`, "-", `\'`, "'", `\e`, `\`)
	manual := unescape.Replace(string(tooltest.Run(t, "", page, "gzip", "-d")))
	examples := regexp.MustCompile(`(?m)^jq '(.*)'\n +(.*)\n=>`).FindAllStringSubmatch(manual, -1)
	if len(examples) < 150 {
		t.Fatalf("found only %d examples", len(examples))
	}
	// The intended differences, by program, with a part of the strict result.
	intended := map[string]string{"sort": "cannot compare the size of null"}
	for _, example := range examples {
		source, input := example[1], example[2]
		want := evaluateWith(source, input, Options{})
		got := evaluateWith(source, input, Options{Strict: true, Review: true})
		if difference, ok := intended[source]; got != want && (!ok || !strings.Contains(got, difference)) {
			t.Errorf("%s on %s:\n got %s\nwant %s", source, input, got, want)
		}
	}
}
