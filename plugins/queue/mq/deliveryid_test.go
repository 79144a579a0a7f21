package mq

import (
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestDeliveryIDsKeepCopiesApartForAReader(t *testing.T) {
	m := &sdk.Message{ID: "m", Context: map[string]string{propMessageID: "original"}, Parts: []sdk.MessagePart{{}}}
	for _, keepID := range []bool{false, true} {
		keys := map[string]bool{}
		for _, id := range []string{"a", "b", "a"} {
			out, err := encode(m.WithDeliveryID(id), func(string) bool { return true })
			if err != nil || out.ID != id || out.Headers[headerMessageID] != m.ID {
				t.Fatalf("got %+v, %v, want both IDs", out, err)
			}
			out.CarrySourceID(keepID)
			key, _ := new(Source).key(out)
			keys[key] = true
		}
		if len(keys) != 2 {
			t.Errorf("keep_message_id %v: got keys %v, want two", keepID, keys)
		}
	}
}
