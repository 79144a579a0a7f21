package upgrade

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

// Node files and deployments written for the latest release must stay valid: no key or allowed
// value is removed, and no key becomes required.
func TestReleasedConfigKeysExist(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the repository's history")
	}
	for _, name := range []string{"node.json", "deployment.json"} {
		path := "configs/schema/" + name
		current, err := os.ReadFile(filepath.Join("../..", path))
		must(t, err)
		var before, now keySchema
		must(t, json.Unmarshal(released.Latest().File(t, path), &before))
		must(t, json.Unmarshal(current, &now))
		if compared := before.compare(t, name, &now); compared < 20 {
			t.Errorf("%s: only %d keys were compared", name, compared)
		}
	}
}

// retiredKeys have left the schema. CHANGELOG.md has their upgrade step.
var retiredKeys = []string{
	"deployment.json.send_ports.NAME.batch.own_format",
	"deployment.json.send_ports.NAME.implicit_overwrite",
	"deployment.json.send_ports.NAME.response_keeps",
}

// keySchema is the subset of JSON Schema that the comparison needs.
type keySchema struct {
	Properties           map[string]*keySchema `json:"properties"`
	AdditionalProperties json.RawMessage       `json:"additionalProperties"` // false, or a schema
	Items                *keySchema            `json:"items"`
	Enum                 []string              `json:"enum"`
	Required             []string              `json:"required"`
	// AnyOf starts with the key's own values, if a substitution can stand for them.
	AnyOf []keySchema `json:"anyOf"`
}

func (s *keySchema) values() []string {
	if len(s.AnyOf) > 0 {
		return s.AnyOf[0].Enum
	}
	return s.Enum
}

// compare reports incompatible changes from s to now, and returns the number of keys compared.
func (s *keySchema) compare(t *testing.T, at string, now *keySchema) (compared int) {
	t.Helper()
	for _, key := range now.Required {
		if !slices.Contains(s.Required, key) {
			t.Errorf("%s: %s is now required", at, key)
		}
	}
	for _, value := range s.values() {
		if len(now.values()) > 0 && !slices.Contains(now.values(), value) {
			t.Errorf("%s: the value %s was removed", at, value)
		}
	}
	for key, old := range s.Properties {
		compared++
		if current := now.Properties[key]; current != nil {
			compared += old.compare(t, at+"."+key, current)
		} else if !slices.Contains(retiredKeys, at+"."+key) {
			t.Errorf("%s: the key %s was removed", at, key)
		}
	}
	if s.Items != nil && now.Items != nil {
		compared += s.Items.compare(t, at+"[]", now.Items)
	}
	if free, current := s.free(t), now.free(t); free != nil && current != nil {
		compared += free.compare(t, at+".NAME", current)
	}
	return compared
}

// free returns the schema of additional properties, or nil if none are allowed.
func (s *keySchema) free(t *testing.T) *keySchema {
	t.Helper()
	if len(s.AdditionalProperties) == 0 || s.AdditionalProperties[0] != '{' {
		return nil
	}
	var free keySchema
	if err := json.Unmarshal(s.AdditionalProperties, &free); err != nil {
		t.Fatal(err)
	}
	return &free
}
