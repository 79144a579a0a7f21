package web

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

type withoutExports struct{ *estate }

func (withoutExports) ExportDeliveries(context.Context, apitypes.DeliveryFilter, func(*apitypes.Delivery) error) error {
	return api.Unavailable("cannot read the history of <b>")
}

func TestFailedDownloadIsAPageOnlyInABrowser(t *testing.T) {
	backend := withoutExports{newEstate(0)}
	pages, err := New(backend, testlog.New(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		header, value string
		tokensOnly    bool
		status        int
		kind, text    string
	}{
		"a browser":               {"Sec-Fetch-Dest", "document", false, 503, "text/html", "history of &lt;b&gt;"},
		"a browser on plain HTTP": {"Upgrade-Insecure-Requests", "1", false, 503, "text/html", "history of &lt;b&gt;"},
		"an expired session":      {"Sec-Fetch-Dest", "document", true, 401, "text/html", "not signed in"},
		"the console's script":    {"Sec-Fetch-Dest", "empty", false, 503, "application/problem+json", "history of"},
		"Java's default client":   {"Accept", "text/html, image/gif, */*", false, 503, "application/problem+json", "history of"},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, api.DeliveryExportURL(apitypes.DeliveryFilter{Port: "erp"}), nil)
		r.Header.Set(c.header, c.value)
		w := httptest.NewRecorder()
		api.NewServer(backend, api.Options{Pages: pages, TokensOnly: c.tokensOnly, Log: testlog.New(t)}).Handler().ServeHTTP(w, r)
		kind, body := w.Header().Get("Content-Type"), w.Body.String()
		if w.Code != c.status || !strings.HasPrefix(kind, c.kind) || !strings.Contains(body, c.text) {
			t.Errorf("%s: got %d as %s: %s", name, w.Code, kind, body)
		}
		if c.tokensOnly && strings.Contains(body, "<nav") {
			t.Errorf("%s: the page reveals the cluster: %s", name, body)
		}
	}
}
