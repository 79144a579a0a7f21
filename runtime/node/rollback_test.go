package node

import (
	"fmt"
	"net/http"
	"testing"
)

func TestARollbackIsRefusedAfterAnUnreviewedDeployment(t *testing.T) {
	t.Parallel()
	c := startWithHTTP(t, "tray", func(*Node) {}, longLease)
	admin := c.token("admin")
	for i := range 3 {
		c.expect(admin, "POST /v1/deployments", fmt.Sprintf(`{"source": "hosts: {h%d: {}}"}`, i), http.StatusOK, "")
	}
	c.expect(admin, "POST /v1/deployments/newest/restore", `{"base": 2}`, http.StatusConflict, "now at deployment 3")
	c.expect(admin, "POST /v1/deployments/newest/restore", `{"base": 3}`, http.StatusOK, `"version":4`)
}

func TestARollbackWithoutAVersionSelectsDefaultOrTheOnlyApplication(t *testing.T) {
	t.Parallel()
	c := startWithHTTP(t, "tray", func(*Node) {}, longLease)
	admin, team := c.token("admin"), c.token("team", "orders:deploy")
	deployTwice := func(application string) {
		for i := range 2 {
			c.expect(admin, "POST /v1/deployments", fmt.Sprintf(`{"source": "{application: %s, hosts: {h%d: {}}}"}`, application, i), http.StatusOK, "")
		}
	}
	const rollback = "POST /v1/deployments/newest/restore"
	deployTwice("orders")
	c.expect(admin, rollback, "{}", http.StatusOK, `"application":"orders"`)
	deployTwice("hr")
	c.expect(admin, rollback, "{}", http.StatusConflict, "(hr, orders)")
	c.expect(team, rollback, "{}", http.StatusOK, `"application":"orders"`)
	c.expect(c.token("viewer", "orders:view", "other:deploy"), rollback, "{}", http.StatusForbidden, "")

	// The user may want to undo the removal.
	c.expect(admin, "POST /v1/applications/orders/remove", "{}", http.StatusOK, "")
	c.expect(admin, rollback, "{}", http.StatusConflict, "(hr, orders)")
	deployTwice("hr")
	c.expect(admin, rollback, "{}", http.StatusOK, `"changed":true`)

	deployTwice("default")
	deployTwice("hr")
	c.expect(admin, rollback, "{}", http.StatusOK, `"changed":true`)
	c.expect(admin, "GET /v1/applications/default/deployments", "", http.StatusOK, `"rollback_to"`)
}
