package jq

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

func TestProgramsKeepTheResultsOfJqsManual(t *testing.T) {
	tooltest.Require(t, "gzip")
	page, err := os.ReadFile(filepath.Join(cmp.Or(os.Getenv("SERVERS_ROOT"), "/opt/test-servers"), "usr/share/man/man1/jq.1.gz"))
	if err != nil {
		t.Skip("needs jq's manual: run integration/servers/install jq-manual")
	}
	unescape := strings.NewReplacer(`\.`, ".", `\-`, "-", `\'`, "'", `\e`, `\`)
	manual := unescape.Replace(string(tooltest.Run(t, "", page, "gzip", "-d")))
	examples := regexp.MustCompile(`(?m)^jq '(.*)'\n +(.*)\n=>(.*)`).FindAllStringSubmatch(manual, -1)
	if len(examples) < 150 {
		t.Fatalf("found only %d examples", len(examples))
	}
	// The intended differences, by program, with a part of the result.
	intended := map[string]string{
		"sort": "cannot compare the size of null", ".[] == 1": "never equals", "$ENV.PAGER": "null", "env.PAGER": "null",
		`try error("\($__loc__)") catch .`: "not defined", `.[] | test("a b c # spaces are ignored"; "ix")`: "unsupported regular expression flag",
	}
	for _, example := range examples {
		source, input, want := example[1], example[2], example[3]
		p, err := Compile(source, Options{Review: true})
		got := fmt.Sprint(err)
		if err == nil {
			got = resultsOf(p, input)
		}
		if difference, ok := intended[source]; !hasSameValues(got, want) && (!ok || !strings.Contains(got, difference)) {
			t.Errorf("%s on %s:\n got %s\nwant %s", source, input, got, want)
		}
	}
}

// hasSameValues compares results that are separated by spaces with the manual's, which have commas.
func hasSameValues(results, listed string) bool {
	got, want := []any{}, []any{}
	for d := json.NewDecoder(strings.NewReader(results)); d.More(); {
		var v any
		if d.Decode(&v) != nil {
			return false
		}
		got = append(got, v)
	}
	return json.Unmarshal([]byte("["+listed+"]"), &want) == nil && reflect.DeepEqual(got, want)
}
