package propertyrole

import (
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestRolesFromStructTags(t *testing.T) {
	type properties struct {
		Bind      string `json:"bind" jsonschema_extras:"x-fairlead-listener=address"`
		Route     string `json:"route" jsonschema_extras:"x-fairlead-listener=path"`
		Cert      string `json:"cert" jsonschema_extras:"x-fairlead-listener=tls"`
		Overwrite bool   `json:"overwrite" jsonschema:"default=true" jsonschema_extras:"x-fairlead-replaces=true"`
	}
	schema, err := sdk.Schema[properties]()
	if err != nil {
		t.Fatal(err)
	}
	r := Parse(schema)
	wantListener(t, r, [3]string{"bind", "route", "cert"})
	wantReplaces(t, r, map[string]any{"overwrite": true}, true)
	wantReplaces(t, r, map[string]any{"overwrite": false}, false)
	wantReplaces(t, r, map[string]any{"if_exists": "replace"}, false)
	wantReplaces(t, r, nil, false)
}

func TestLatestOnlyConfirmsADefaultThatOverwrites(t *testing.T) {
	for _, policy := range []string{"replace", "fail"} {
		r := Parse([]byte(`{"properties": {
			"if_exists": {"default": "` + policy + `"},
			"newest": {"x-fairlead-latest-only": "name if_exists=replace"}
		}}`))
		wantReplaces(t, r, map[string]any{"newest": true}, policy == "replace")
		wantReplaces(t, r, map[string]any{"newest": true, "if_exists": "replace"}, true)
		wantReplaces(t, r, map[string]any{"newest": true, "if_exists": "fail"}, false)
		wantReplaces(t, r, map[string]any{"newest": false}, false)
	}
}

func TestUndeclaredRoles(t *testing.T) {
	for name, schema := range map[string]string{
		"not installed":  "",
		"no declaration": `{"properties": {"listen": {}, "if_exists": {"default": "replace"}}}`,
		"malformed":      `{"properties": {"a": true, "b": {"x-fairlead-listener": [], "x-fairlead-replaces": []}}}`,
	} {
		t.Run(name, func(t *testing.T) {
			r := Parse([]byte(schema))
			wantListener(t, r, [3]string{"listen", "path", "tls"})
			wantReplaces(t, r, map[string]any{"if_exists": "replace"}, true)
			wantReplaces(t, r, map[string]any{"if_exists": "fail"}, false)
			wantReplaces(t, r, nil, false)
		})
	}
}

func wantListener(t *testing.T, r Roles, want [3]string) {
	t.Helper()
	if got := [3]string{r.ListenAddress(), r.ListenPath(), r.ListenTLS()}; got != want {
		t.Errorf("listener properties = %q, want %q", got, want)
	}
}

func wantReplaces(t *testing.T, r Roles, endpoint map[string]any, want bool) {
	t.Helper()
	if got := r.Replaces(endpoint); got != want {
		t.Errorf("Replaces(%v) = %v, want %v", endpoint, got, want)
	}
}
