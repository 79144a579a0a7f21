// Package schemacheck has the schema checks that the conformance kits for adapters and steps share.
package schemacheck

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Schema verifies that the schema is valid, documents each property, and accepts the case's
// properties.
func Schema(t testing.TB, schema, properties []byte) {
	t.Helper()
	if err := validate(t, schema, properties); err != nil {
		t.Errorf("the case's properties do not match the schema: %v", err)
	}
	var s struct {
		Properties map[string]struct {
			Description string `json:"description"`
			Default     any    `json:"default"`
		} `json:"properties"`
		Required []string `json:"required"`
	}
	if err := json.Unmarshal(schema, &s); err != nil {
		t.Fatalf("schema: %v", err)
	}
	for name, p := range s.Properties {
		if strings.TrimSpace(p.Description) == "" {
			t.Errorf("property %s has no description", name)
		}
		if p.Default != nil && slices.Contains(s.Required, name) {
			t.Errorf("property %s is required but also has a default; remove one of the two", name)
		}
	}
}

// RejectsUnknown verifies that the schema or check rejects the properties once an unknown one is
// added.
func RejectsUnknown(t testing.TB, schema, properties []byte, check func(properties []byte) []*adapterpb.CheckResponse_Problem) {
	t.Helper()
	const unknown = "no_such_property"
	var with map[string]any
	if err := json.Unmarshal(properties, &with); err != nil {
		t.Fatalf("properties: %v", err)
	}
	if with == nil {
		with = map[string]any{}
	}
	with[unknown] = 1
	extended, err := json.Marshal(with)
	if err != nil {
		t.Fatalf("properties: %v", err)
	}
	found := slices.ContainsFunc(check(extended), func(p *adapterpb.CheckResponse_Problem) bool { return p.GetProperty() == unknown })
	if !found && validate(t, schema, extended) == nil {
		t.Error("an unknown property was accepted; either the schema or Check must reject it")
	}
}

// validate returns the reason why the properties do not match the schema. An invalid schema ends
// the check.
func validate(t testing.TB, schema, properties []byte) error {
	t.Helper()
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(schema))
	if err != nil {
		t.Fatalf("schema: %v", err)
	}
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft2020)
	if err := c.AddResource("adapter.json", doc); err != nil {
		t.Fatalf("schema: %v", err)
	}
	compiled, err := c.Compile("adapter.json")
	if err != nil {
		t.Fatalf("schema: %v", err)
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(properties))
	if err != nil {
		t.Fatalf("properties: %v", err)
	}
	return compiled.Validate(value)
}
