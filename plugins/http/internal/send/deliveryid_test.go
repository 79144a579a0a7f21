package send

import (
	"net/http"
	"testing"
)

func TestIdempotencyKeyIsDeliveryID(t *testing.T) {
	server := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Idempotency-Key"); got != "own" {
			t.Errorf("got key %q, want the delivery ID", got)
		}
	})
	if err := newSink(t, server.URL).Send(t.Context(), message("x").WithDeliveryID("own")); err != nil {
		t.Fatal(err)
	}
}
