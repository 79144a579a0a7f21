package notify

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// A URL from a secret is known only when the notification is sent. A proxy counts as another machine.
func TestWebhookSendsNoCredentialUnencrypted(t *testing.T) {
	var requests atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer proxy.Close()
	h := HTTP{URL: "http://localhost:1", Authorization: "Bearer hunter2", Connection: &Connection{}}
	h.Connection.Client.Proxy.Proxy = proxy.URL
	if err := h.Send(t.Context(), Report{}); err == nil || !strings.Contains(err.Error(), "tls: none") || requests.Load() > 0 {
		t.Errorf("got %v after %d requests, want a refusal", err, requests.Load())
	}
	h.TLS = netconf.TLSNone
	if err := h.Send(t.Context(), Report{}); requests.Load() == 0 {
		t.Errorf("with tls: none, got %v and no request", err)
	}
}
