package natsjs

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/sdk"
)

// The runtime follows a message through an embedded queue by this property.
func TestReceivedMessageNamesTheOneThatWasSent(t *testing.T) {
	sent := &sdk.Message{ID: "second", Context: map[string]string{itemcontext.QueuedAs: "first"}, Parts: []sdk.MessagePart{{}}}
	received := decodeHeaders(encodeHeaders(sent, func(string) bool { return true }))
	if got := received[itemcontext.QueuedAs]; got != sent.ID {
		t.Errorf("got %q, want %q", got, sent.ID)
	}
}
