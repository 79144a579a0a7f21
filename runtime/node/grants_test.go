package node

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
)

func TestGrantsLimitDeploymentsAndSurviveARestore(t *testing.T) {
	t.Parallel()
	c, dir := startWithHTTP(t, "tray", func(*Node) {}, longLease), t.TempDir()
	admin, ci := c.token("admin"), c.token("ci", "billing:deploy", "default:deploy")
	c.must(nil, c.admin.SetSecret(t.Context(), "bank", "canary"))
	file := func(application, password, more string) string {
		return fmt.Sprintf(`{"source": %q%s}`, fmt.Sprintf(
			"application: %s\nhosts: {h: {clustered: true}}\nsend_ports: {out: {host: h, adapter: tray, endpoint: {root: %q, name: out, tag: %q}}}", application, dir, password), more)
	}
	const deploy, edit, bank = "POST /v1/deployments", "POST /v1/applications/billing/grants", "${secret:bank}"
	const ok, invalid = http.StatusOK, http.StatusUnprocessableEntity
	for _, resource := range []string{"secret:bank", "env:BANK", "file:" + dir, "command:bank"} {
		reference, remedy := "${"+resource+"}", "has no grant for "+resource
		c.expect(ci, deploy, file("billing", reference, ""), invalid, remedy)
		c.expect(ci, deploy, file("default", reference, ""), invalid, remedy)
		c.expect(ci, deploy, file("billing", reference, `, "dry_run": true`), invalid, remedy)
		c.expect(ci, "POST /v1/drafts/test", file("billing", reference, `, "port": "out"`), invalid, remedy)
	}
	c.expect(ci, edit, `{"add": ["secret:bank"]}`, http.StatusForbidden, "")
	c.expect(admin, edit, `{"add": ["bank"]}`, http.StatusBadRequest, "KIND:VALUE")
	c.expect(admin, edit, `{"add": ["secret:bank", "env:BANK"]}`, ok, "")
	c.expect(ci, deploy, file("billing", bank, ""), ok, `"version":1`)
	c.expect(admin, edit, `{"remove": ["secret:bank"]}`, http.StatusConflict, "billing.out")
	c.expect(ci, deploy, file("billing", "literal", ""), ok, "")
	c.expect(admin, edit, `{"remove": ["secret:bank"]}`, ok, "")
	c.expect(admin, edit, `{"add": ["directory:/srv/a/", "directory:/srv//a", "directory:/srv/a/b"]}`, ok, "")
	c.expect(admin, edit, `{"remove": ["directory:/srv/a"]}`, ok, `["directory:/srv/a/b","env:BANK"]`)
	for _, token := range []string{ci, admin} {
		c.expect(token, "POST /v1/deployments/1/restore", "{}", invalid, "fairlead grant add billing secret:bank")
	}
	c.expect(admin, deploy, file("default", bank, ""), ok, "")
	c.expect(admin, "GET /v1/applications/default/grants", "", ok, `"missing":["secret:bank"]`)

	c.expect(admin, edit, `{"add": ["set-secret:own"]}`, ok, "")
	snapshot, err := c.node.ledger.Snapshot(t.Context())
	c.must(snapshot, err)
	restored := startWithHTTP(t, "tray", func(n *Node) {
		f := n.cfg.File
		c.must(ledger.Restore(ledger.Restored{Node: f.Node.Name, DataDir: f.Node.DataDir, Address: f.Listen.Cluster, Snapshot: snapshot, At: time.Now()}))
	}, longLease)
	restored.expect(ci, "GET /v1/secrets", "", ok, `"settable":true`)
	restored.expect(ci, deploy, file("billing", "${env:BANK}", `, "dry_run": true`), ok, "")
	restored.expect(ci, deploy, file("billing", "${env:OTHER}", ""), invalid, "env:OTHER")
	restored.expect(ci, deploy, file("hr", "literal", ""), http.StatusForbidden, "")
}
