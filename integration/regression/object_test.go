//go:build linux

package regression

import (
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// object is a YAML mapping. Deployments stay untyped, because main's types would add main's defaults.
type object = map[string]any

func parse(t *testing.T, source string) (o object) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(source), &o); err != nil {
		t.Fatalf("%v in:\n%s", err, source)
	}
	return o
}

// parseExpanded parses a deployment and expands its tables, so that each endpoint can get its own stand-in.
// A deployment without tables stays as it was written.
func parseExpanded(t *testing.T, source string) object {
	t.Helper()
	if d := parse(t, source); d["tables"] == nil {
		return d
	}
	expanded, err := config.Expand("app.yaml", []byte(source))
	must(t, err)
	return parse(t, string(expanded))
}

func format(t *testing.T, value any) string {
	t.Helper()
	source, err := yaml.Marshal(value)
	must(t, err)
	return string(source)
}

// child returns the mapping at a path of keys, or nil.
func child(o object, keys ...string) object {
	for _, key := range keys {
		o, _ = o[key].(object)
	}
	return o
}

func text(o object, key string) string {
	s, _ := o[key].(string)
	return s
}

func list(o object, key string) []any {
	l, _ := o[key].([]any)
	return l
}

// merge applies changes to o. Mappings are merged, other values replaced, and null removes a key.
func merge(o, changes object) {
	for key, value := range changes {
		switch {
		case value == nil:
			delete(o, key)
		case child(o, key) != nil && child(changes, key) != nil:
			merge(child(o, key), child(changes, key))
		default:
			o[key] = value
		}
	}
}

// replaceStrings replaces every string in a value, in place where the value is a mapping or list.
func replaceStrings(value any, replace func(string) string) any {
	switch v := value.(type) {
	case string:
		return replace(v)
	case []any:
		for i := range v {
			v[i] = replaceStrings(v[i], replace)
		}
	case object:
		for key := range v {
			v[key] = replaceStrings(v[key], replace)
		}
	}
	return value
}

// endpoints returns a deployment's receive locations and send ports.
func endpoints(deployment object) (all []object) {
	for _, section := range []string{"receive_locations", "send_ports"} {
		for name := range child(deployment, section) {
			all = append(all, child(deployment, section, name))
		}
	}
	return all
}

// steps returns the steps of all endpoints.
func steps(deployment object) (all []object) {
	for _, e := range endpoints(deployment) {
		for _, step := range list(e, "steps") {
			all = append(all, step.(object))
		}
	}
	return all
}
