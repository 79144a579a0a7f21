package alerts

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestEveryAlertTypeIsDocumented(t *testing.T) {
	const page = "../../../docs/reference/alerts.md"
	data, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	entry := regexp.MustCompile("### `(.+)`" + `\s+\*\*(\w+)\.\*\* \w`)
	documented := map[string]string{}
	for _, m := range entry.FindAllStringSubmatch(string(data), -1) {
		documented[m[1]] = strings.ToLower(m[2])
	}
	for name, typ := range types {
		if documented[name] != typ.Severity {
			t.Errorf("%s needs an entry for %s with its severity (%s) and meaning", page, name, typ.Severity)
		}
		delete(documented, name)
	}
	if len(documented) > 0 {
		t.Errorf("%s has entries for unknown types: %v", page, documented)
	}
}
