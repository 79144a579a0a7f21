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

func TestIDHeaderKeepsDeliveriesAndResendsApart(t *testing.T) {
	message := func(id, resendOf string) *sdk.Message {
		return &sdk.Message{ID: id, Context: map[string]string{propHeader + "Order": "17", propResendOf: resendOf}, Parts: []sdk.MessagePart{{}}}
	}
	m, keys := message("m", ""), map[string]bool{}
	all := []*sdk.Message{m, m.WithDeliveryID("a"), m.WithDeliveryID("b"), message("r1", "m"), message("r2", "m")}
	for _, m := range all {
		for _, m.Redelivered = range []bool{false, true} {
			out, err := encode(m, func(string) bool { return true })
			if err != nil {
				t.Fatal(err)
			}
			key, _ := (&Source{cfg: SourceConfig{IDHeader: "Order"}}).key(out)
			keys[key] = true
		}
	}
	if len(keys) != len(all) {
		t.Errorf("got keys %v, want %d", keys, len(all))
	}
}
