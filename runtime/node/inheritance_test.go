package node

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestMovingALocationNeedsRightsInBothApplications(t *testing.T) {
	t.Parallel()
	c := startWithHTTP(t, "desk", func(*Node) {}, longLease)
	request := func(application string) string {
		return fmt.Sprintf(`{"source": "{application: %s, receive_locations: {in: {adapter: desk, endpoint: {}}}, routes: [{to: [out]}], `+
			`send_ports: {out: {adapter: desk, endpoint: {}}}}"}`, application)
	}
	suspended := func(application string) int {
		list, err := c.admin.Messages(t.Context(), api.MessageFilter{State: api.MessageSuspended, Application: application})
		c.must(list, err)
		return len(list.Messages)
	}
	hr, billing, both := c.token("hr", "hr:deploy"), c.token("billing", "billing:deploy"), c.token("both", "hr:deploy", "billing:deploy")
	c.expect(hr, "POST /v1/deployments", request("hr"), http.StatusOK, "")
	until(t, "both letters are suspended", func() bool { return suspended("hr") == 2 })
	c.expect(hr, "POST /v1/applications/hr/remove", "{}", http.StatusOK, "")

	c.expect(billing, "POST /v1/deployments", request("billing"), http.StatusUnprocessableEntity, "may deploy both applications")
	c.expect(both, "POST /v1/deployments", request("billing"), http.StatusOK, "2 items are known")
	c.expect(billing, "GET /v1/messages?history=true&location=hr.in", "", http.StatusOK, `"billing.in"`)
	c.expect(billing, "GET /v1/messages?history=true&location=hr.in&state=suspended", "", http.StatusOK, "is now billing.in")
	for _, location := range []string{"hr.in", "billing.in", "billing.im"} { // hr gets neither the messages nor their new name
		c.expect(hr, "GET /v1/messages?history=true&location="+location, "", http.StatusOK, "not found; see")
	}
	c.expect(billing, "POST /v1/applications/billing/remove", "{}", http.StatusOK, "")
	c.expect(hr, "POST /v1/deployments/1/restore", "{}", http.StatusUnprocessableEntity, "may deploy both applications")
}
