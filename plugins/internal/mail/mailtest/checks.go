package mailtest

import (
	"encoding/json"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/await"
	"github.com/fairlead-io/fairlead/sdk"
)

// Within limits every wait in the mail adapters' tests.
const Within = 20 * time.Second

// With returns a copy of endpoint properties with overrides, given as alternating names and values.
func With(base map[string]any, pairs ...any) map[string]any {
	out := maps.Clone(base)
	for i := 0; i < len(pairs); i += 2 {
		out[pairs[i].(string)] = pairs[i+1]
	}
	return out
}

// WaitFor waits until a condition is true.
var WaitFor = await.Until

// Contains checks that err contains each of the substrings.
func Contains(t testing.TB, err error, parts ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want one with %q", parts)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("error %q lacks %q", err, part)
		}
	}
}

// Documented checks that the adapter's page has a row for each of the properties P.
func Documented[P any](t *testing.T) {
	t.Helper()
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	data, err := sdk.Schema[P]()
	if err != nil {
		t.Fatal(err)
	}
	var schema struct{ Properties map[string]any }
	if err := json.Unmarshal(data, &schema); err != nil {
		t.Fatal(err)
	}
	if len(schema.Properties) == 0 {
		t.Fatal("the schema has no properties")
	}
	for name := range schema.Properties {
		if !strings.Contains(string(page), "| `"+name+"` |") {
			t.Errorf("README.md has no row for %s", name)
		}
	}
}
