package web

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// setting is a configuration key, such as retry.attempts, with its value.
type setting struct{ Key, Value string }

// settingsOf flattens a part of the deployment, without the given top-level keys and empty values.
func settingsOf(v any, without ...string) []setting {
	data, _ := json.Marshal(v) // cannot fail: the deployment was decoded from JSON
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	var plain map[string]any
	_ = decoder.Decode(&plain)
	for _, key := range without {
		delete(plain, key)
	}
	return flatten("", plain)
}

func flatten(key string, v any) (all []setting) {
	switch v := v.(type) {
	case nil:
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			all = append(all, flatten(strings.TrimPrefix(key+"."+name, "."), v[name])...)
		}
	case []any:
		var values []string
		for i, item := range v {
			if _, nested := item.(map[string]any); nested {
				all = append(all, flatten(fmt.Sprintf("%s[%d]", key, i), item)...)
			} else {
				values = append(values, fmt.Sprint(item))
			}
		}
		all = slices.Concat(flatten(key, strings.Join(values, ", ")), all)
	default:
		if text := fmt.Sprint(v); text != "" {
			all = []setting{{key, text}}
		}
	}
	return all
}
