package adapter

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

func TestEmbeddedRejectsUnsupportedProperties(t *testing.T) {
	for property, value := range map[string]any{
		"stream": "S", "user": "u", "queue": "a.b", "ack_wait": "5s", "dead_letter_queue": "d", "subject": "s",
	} {
		properties := map[string]any{"broker": protocol.EmbeddedQueue, "queue": "orders"}
		properties[property] = value
		data, err := json.Marshal(properties)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := sdk.DecodeProperties[receiveProperties](data); err == nil || !strings.Contains(err.Error(), property+": ") {
			t.Errorf("%s: %v: got %v", property, value, err)
		}
	}
}
