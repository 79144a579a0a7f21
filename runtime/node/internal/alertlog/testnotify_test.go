package alertlog

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestTestNotificationReportsItsResult(t *testing.T) {
	webhook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.URL.Path == "/broken" || !strings.Contains(string(body), "Test notification from node node-a") {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	defer webhook.Close()
	for url, want := range map[string]string{
		webhook.URL: "Channel:http Error:}", webhook.URL + "/broken": "403", "": "notifications are not configured",
	} {
		results, err := New(Config{Node: "node-a", Cluster: "edi", Notify: config.NotifySection{URL: sdk.Secret(url)}}).TestNotify(t.Context())
		if got := fmt.Sprintf("%+v, %v", results, err); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %q", url, got, want)
		}
	}
}
