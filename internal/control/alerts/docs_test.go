package alerts

import (
	"os"
	"regexp"
	"testing"
)

func TestEveryAlertTypeIsDocumented(t *testing.T) {
	const page = "../../../docs/reference/alerts.md"
	data, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	entry := regexp.MustCompile("### `(.+)`" + `\s+\*\*.+\s+- \*\*Severity:\*\* (\w+)\s+- \*\*Check:.+\s+- \*\*Fix:`)
	documented := map[string]string{}
	for _, m := range entry.FindAllStringSubmatch(string(data), -1) {
		documented[m[1]] = m[2]
	}
	for name, typ := range types {
		if documented[name] != typ.Severity {
			t.Errorf("%s needs an entry for %s with Severity %s, Check and Fix", page, name, typ.Severity)
		}
		delete(documented, name)
	}
	if len(documented) > 0 {
		t.Errorf("%s has entries for unknown types: %v", page, documented)
	}
}
