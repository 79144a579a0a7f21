package sdk

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

func TestDescribeIncludesContextAndSuspendedAt(t *testing.T) {
	type none struct{}
	a := Adapter{Name: "webdav", Version: "1.0.0", Context: FileContext("webdav"), Receive: Polled(func(context.Context, none, Env) (PolledSource, error) { return nil, nil }, SuspendedAt("on {{server}}: {{item.key}}", "elsewhere"))}
	d, err := newServer(a, hooks{}).Describe(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	var schema map[string]json.RawMessage
	var names, places []string
	if err := json.Unmarshal(d.GetReceive().GetSchema(), &schema); err != nil {
		t.Fatalf("%v in %s", err, d.GetReceive().GetSchema())
	}
	if err := json.Unmarshal(schema[protocol.ContextKeyword], &names); err != nil || !slices.Equal(names, a.Context) {
		t.Errorf("%q, %v, want %q", names, err, a.Context)
	}
	want := []string{"on {{server}}: {{item.key}}", "elsewhere"}
	if err := json.Unmarshal(schema[protocol.SuspendedAtKeyword], &places); err != nil || !slices.Equal(places, want) {
		t.Errorf("%q, %v, want %q", places, err, want)
	}
}

func TestTemplatesAcceptThirdPartyProperties(t *testing.T) {
	tpl, err := ParseTemplate("{{webdav.name}}-{{ftp.name}}")
	if err != nil {
		t.Fatal(err)
	}
	if got := tpl.Foreign(); !slices.Equal(got, []string{"webdav.name"}) {
		t.Errorf("Foreign() = %q", got)
	}
}
