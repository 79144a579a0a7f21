package view

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// addCertificates passes the nodes' due certificates to the alerts. If this node's has expired, it
// replaces the explanation of a missing quorum, which only sees that connections are refused.
func addCertificates(c *api.ClusterStatus, facts *alerts.Facts, self string, reports map[string]Report) {
	facts.DueCertificates = map[string][]nodecerts.Expiry{}
	for node, r := range reports {
		facts.DueCertificates[node] = r.DueCertificates
	}
	for _, e := range reports[self].DueCertificates {
		if !c.Quorum && !e.IsConsole() && e.Expired(time.Now()) {
			facts.ExpiredCertificate = &e
			c.Refused = true
			c.QuorumText = e.Describe("this node", time.Now(), time.UTC) + " UTC"
		}
	}
}
