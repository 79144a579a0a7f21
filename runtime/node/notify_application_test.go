package node

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/node/internal/alertlog"
)

func TestTeamConfiguresItsOwnNotifications(t *testing.T) {
	t.Parallel()
	var alerted atomic.Bool
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.URL.Path == "/team-key" && strings.Contains(string(body), "no mail server") {
			alerted.Store(true)
		}
	}))
	t.Cleanup(webhook.Close)
	c := startWithHTTP(t, "tray", func(n *Node) { n.thresholds = alertlog.Thresholds{Look: 100 * time.Millisecond} }, longLease)
	team := c.token("team", "billing:deploy")
	c.must(nil, c.admin.SetSecret(t.Context(), "hook", "team-key"))
	file := fmt.Sprintf(`{"source": %q}`, "application: billing\nhosts: {h: {clustered: true}}\nnotify: {to: [a@example.com], url: '"+webhook.URL+"/${secret:hook}'}")
	for _, grant := range []string{"secret:hook", "server:" + webhook.Listener.Addr().String()} {
		c.expect(team, "POST /v1/deployments", file, http.StatusUnprocessableEntity, "has no grant for "+grant)
		c.must(c.admin.EditGrants(t.Context(), "billing", apitypes.GrantsEdit{Add: []string{grant}}))
	}
	c.expect(team, "POST /v1/deployments", file, http.StatusOK, "")
	c.expect(team, "POST /v1/applications/billing/notify/test", "{}", http.StatusOK, `"channel":"http"}`)
	until(t, "the webhook gets the alert about the mail server", alerted.Load)
	until(t, "the team sees that alert", func() bool {
		_, status := c.send(team, "GET /v1/status", "")
		return strings.Contains(status, "billing cannot be notified by email")
	})
	if err := c.admin.RemoveSecret(t.Context(), "hook"); !strings.Contains(fmt.Sprint(err), "billing.notify") {
		t.Errorf("removing the webhook's secret: %v", err)
	}
}
