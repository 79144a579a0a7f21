package handler

import "testing"

func TestSuspendedAt(t *testing.T) {
	const queue = `{"properties":{"stream":{},"dead":{},"zone":{"default":"A"}},
		"x-fairlead-suspended-at":["dead as {{dead}}","in {{stream}} of {{zone}}: {{item.key}}"]}`
	for _, test := range []struct {
		name, schema string
		properties   map[string]any
		want         string
	}{
		{"the first text", queue, map[string]any{"stream": "S", "dead": "D"}, "dead as D"},
		{"one that lacks a value is passed over", queue, map[string]any{"stream": "S", "dead": ""}, "in S of A: {{dead}}"},
		{"none applies", queue, nil, ""},
		{"an adapter that declares nothing", `{"properties":{"directory":{}}}`, map[string]any{"directory": "/in"}, ""},
		{"texts of another form", `{"properties":{"directory":{}},"x-fairlead-suspended-at":"x"}`, nil, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			b := Binary{Receive: &Side{Schema: []byte(test.schema)}}
			// The key looks like a placeholder but must not be expanded.
			if got := b.SuspendedAt(test.properties, "{{dead}}"); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
	if got := (Binary{}).SuspendedAt(nil, "key"); got != "" {
		t.Errorf("an adapter of other nodes: got %q", got)
	}
}
