package mq

import (
	"maps"
	"testing"
)

func TestHeadersCannotSetRuntimePropertiesOrPaths(t *testing.T) {
	for name, safe := range map[string]string{"/in/a.xml": "_in_a.xml", `..\a`: ".._a", "..": "_", "a\r\nb": "a__b"} {
		m := &Message{Headers: map[string]any{}}
		for _, property := range []string{"filename", "id", "location", "redelivered", "resend_to", "parent_id"} {
			m.Headers[headerContext+runtimePrefix+property] = name
		}
		want := map[string]string{"fairlead.filename": safe, "queue.origin.parent_id": name}
		if got := decode(m); !maps.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
