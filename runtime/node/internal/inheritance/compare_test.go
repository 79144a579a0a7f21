package inheritance

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/control/overlap"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

func TestSameAddressUsesTheDeclaredProperty(t *testing.T) {
	adapter := handler.Binary{Receive: &handler.Side{Schema: []byte(`{"properties": {"bind": {"x-fairlead-listener": "address"}}}`)}}
	for other, want := range map[string]bool{"127.0.0.1:80": true, ":81": false} {
		if got := sameAddress(adapter, overlap.Endpoint{"bind": ":80"}, overlap.Endpoint{"bind": other}); got != want {
			t.Errorf(":80 and %s: got %v, want %v", other, got, want)
		}
	}
}
