package node

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func muteForAnHour(kind, name string) apitypes.MuteRequest {
	return apitypes.MuteRequest{Kind: kind, Name: name, Reason: "work on " + name, DurationMS: 3_600_000}
}

// checkMutes checks that a team mutes its own objects, and neither sees nor changes other mutes.
func (c *teams) checkMutes(token string) {
	const mute, unmute = "POST /v1/alerts/mute", "POST /v1/alerts/unmute"
	const acknowledge = "POST /v1/alerts/acknowledge"
	const valid = `, "reason": "new server", "duration_ms": 3600000`
	body := func(kind, name, rest string) string {
		return fmt.Sprintf(`{"kind": %q, "name": %q%s}`, kind, name, rest)
	}
	for _, other := range c.others {
		for kind, name := range map[string]string{
			"application": other.application, "host": other.name("host"), "location": other.name("in"), "port": other.name("out"), "node": "node-b",
		} {
			request := muteForAnHour(kind, name)
			request.Reason = foreign
			c.must(c.admin.Mute(c.t.Context(), request))
			c.expect(token, mute, body(kind, name, valid), http.StatusForbidden, "")
			c.expect(token, mute, body(kind, name+"-unknown", valid), http.StatusForbidden, "")
			c.expect(token, unmute, body(kind, name, ""), http.StatusForbidden, "")
			c.expect(token, acknowledge, body(kind, name, ""), http.StatusForbidden, "")
		}
	}
	for _, path := range []string{"/v1/alerts/mutes", "/v1/events", "/metrics"} {
		c.probe(token, "GET "+path, "")
	}
	for rest, want := range map[string]string{
		`, "reason": "x"`:                                     "either a duration or an end time",
		`, "reason": " ", "duration_ms": 1`:                   "needs a reason",
		`, "reason": "a\nb", "duration_ms": 1`:                "one line",
		`, "reason": "x", "duration_ms": 9223372036854775807`: "at most 7 days",
		`, "reason": "x", "until": "2020-01-01T00:00:00Z"`:    "in the future",
	} {
		c.expect(token, mute, body("application", "billing", rest), http.StatusBadRequest, want)
	}
	c.expect(token, acknowledge, body("cluster", "billing.in", ""), http.StatusForbidden, "")
	c.expect(token, mute, body("cluster", "edi", valid), http.StatusBadRequest, "invalid kind")
	c.expect(token, mute, body("port", "billing.unknown", valid), http.StatusNotFound, "")

	c.expect(token, mute, body("application", "billing", valid), http.StatusOK, `"by":"token deployer"`)
	for _, path := range []string{"/v1/alerts/mutes", "/v1/status", "/v1/events"} {
		c.expect(token, "GET "+path, "", http.StatusOK, "new server")
	}
	for _, kind := range []string{"group", "location", "port"} {
		c.expect(token, "GET /metrics", "", http.StatusOK, "fairlead_"+kind+"_muted{")
	}
	c.expect(token, unmute, body("application", "billing", ""), http.StatusOK, "")
	if _, status := c.send(token, "GET /v1/status", ""); strings.Contains(status, "new server") {
		c.t.Error("alerts are still muted after the mute has ended")
	}
	c.must(c.admin.Unmute(c.t.Context(), apitypes.UnmuteRequest{Kind: "node", Name: "node-b"}))
}
