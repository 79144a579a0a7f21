package config

import (
	"encoding/json"
	"reflect"
)

// concealed is a value that a diff compares in full, but prints in its redacted form.
type concealed struct{ value, shown any }

// MarshalJSON implements [json.Marshaler].
func (c concealed) MarshalJSON() ([]byte, error) { return json.Marshal(c.shown) }

func revealed(v any) any {
	if c, ok := v.(concealed); ok {
		return c.value
	}
	return v
}

func (c *comparison) concealEndpoint(section string, entry map[string]any) any {
	adapter, _ := entry["adapter"].(string)
	return conceal(entry["endpoint"], c.redactEndpoint(section, adapter, entry["endpoint"]))
}

func (c *comparison) concealSettings(step map[string]any) any {
	with := object(step, "with")
	return conceal(with, c.redactSettings(stepName(step), with))
}

// conceal wraps the values of a redacted copy that differ from the original, and returns the copy.
func conceal(original, redacted any) any {
	switch r := redacted.(type) {
	case map[string]any:
		entries, _ := original.(map[string]any)
		for key, v := range entries {
			r[key] = conceal(v, r[key])
		}
	case []any:
		items, _ := original.([]any)
		for i, v := range items {
			r[i] = conceal(v, r[i])
		}
	default:
		if !reflect.DeepEqual(original, redacted) {
			return concealed{original, redacted}
		}
	}
	return redacted
}
