package mq

import (
	"maps"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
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

func TestTheRegistryStepsResultsDoNotTravel(t *testing.T) {
	for property, travels := range map[string]bool{
		"registry.key": false, "registry.schema_id": false, "registry.type": false, "registry.other": true,
	} {
		header := headerContext + property
		out, err := encode(&sdk.Message{Context: map[string]string{property: "7"}, Parts: []sdk.MessagePart{{}}}, func(string) bool { return true })
		if err != nil {
			t.Fatal(err)
		}
		_, sent := out.Headers[header]
		_, sentInBulk := out.RecordHeader(header)
		_, restored := decode(&Message{Headers: map[string]any{header: "7"}})[property]
		if sent != travels || sentInBulk != travels || restored != travels {
			t.Errorf("%s: sent %v, sent in bulk %v, restored %v; want %v", property, sent, sentInBulk, restored, travels)
		}
	}
}
