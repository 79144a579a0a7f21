package sdk

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestNestedDefaults(t *testing.T) {
	type options struct {
		Verify bool `json:"verify" jsonschema:"default=true"`
	}
	type properties struct {
		Value   options            `json:"value,omitzero"`
		Pointer *options           `json:"pointer,omitempty"`
		List    []options          `json:"list,omitempty"`
		Map     map[string]options `json:"map,omitempty"`
		Numbers map[int]*options   `json:"numbers,omitempty"`
	}
	for given, want := range map[string]string{
		`{}`:                                  `{"value":ON}`,
		`{"value":null,"pointer":null}`:       `{"value":ON}`,
		`{"value":{"verify":false}}`:          `{}`,
		`{"value":{},"pointer":{}}`:           `{"value":ON,"pointer":ON}`,
		`{"list":[{},{"verify":false}]}`:      `{"value":ON,"list":[ON,{"verify":false}]}`,
		`{"map":{"a":{}},"numbers":{"1":{}}}`: `{"value":ON,"map":{"a":ON},"numbers":{"1":ON}}`,
	} {
		want = strings.ReplaceAll(want, "ON", `{"verify":true}`)
		p, err := DecodeProperties[properties]([]byte(given))
		if got, _ := json.Marshal(p); err != nil || string(got) != want {
			t.Errorf("%s: got %s, %v; want %s", given, got, err, want)
		}
	}
	for _, given := range []string{`{"value":1}`, `{"list":{}}`, `{"map":[]}`, `{"value":{"verfy":true}}`} {
		if _, err := DecodeProperties[properties]([]byte(given)); err == nil {
			t.Errorf("%s was accepted", given)
		}
	}
}

func TestNestedSourceTagOnlyCausesAWarning(t *testing.T) {
	type properties struct {
		Query struct {
			Table string `json:"table" source:"true"`
		} `json:"query"`
	}
	open := func(context.Context, properties, Env) (Queue, error) { return capableQueue{queueOf()}, nil }
	s := &server{adapter: Adapter{Receive: Pulled(open)}}
	x := newExamination(1)
	s.examine(t.Context(), x, &adapterpb.Endpoint{Name: "in", Receive: true, Properties: []byte("{}")})
	for _, want := range []string{"examined by the queue", "nested source tag is ignored"} {
		if got := x.found.String(); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}
