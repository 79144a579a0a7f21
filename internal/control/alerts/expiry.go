package alerts

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/internal/lib/expiry"
)

// expiringCertificates adds an alert for each node's due certificates, but only one for the built-in CA.
func (l *list) expiringCertificates() {
	now := time.Now()
	for i := range l.s.Nodes {
		n := &l.s.Nodes[i]
		for _, e := range l.facts.DueCertificates[n.Name] {
			of := subject{"node", n.Name}
			a := alert{
				typ: typeCertificateExpiring, id: "certificate", title: e.Describe("node "+n.Name, now, l.zone),
				cause: "other nodes and clients cannot connect after the expiry", action: e.Remedy(now),
			}
			if e.IsConsole() {
				a.id, a.cause = "console certificate", "browsers and API clients cannot connect after the expiry"
			} else if e.IsBuiltInCA() {
				of, a.id = l.clusterSubject(), "ca"
				if l.s.Cluster.Quorum { // even after the expiry, as in a cluster of one
					a.action, a.command = "replace the CA while all nodes are running, then give clients the new one", "fairlead cluster rotate-keys"
				}
			}
			if !l.has(of.key(a.id)) {
				l.add(of, a)
			}
		}
	}
}

// expiredCertificate adds the alert of a node whose certificate keeps it out of the cluster.
func (l *list) expiredCertificate(e nodecerts.Expiry) {
	now := time.Now()
	l.add(l.clusterSubject(), alert{
		typ: typeCertificateRejected, id: "quorum", applications: everyone,
		title: "the other nodes reject this node's certificate",
		cause: e.Describe("this node", now, l.zone), action: e.Remedy(now),
	})
}

func (l *list) expiringTokens() {
	for _, t := range l.s.Cluster.ExpiringTokens {
		verb := expiry.Period{End: t.Expires}.Verb(time.Now())
		l.add(l.clusterSubject(), alert{
			typ: typeTokenExpiring, id: "token " + t.Name, title: "token " + t.Name + " " + verb + " on " + dateTime(&t.Expires, l.zone),
			cause:  "it may still be in use, and is rejected after the expiry",
			action: "give its users a new one from `fairlead token create`, then revoke it", command: "fairlead token revoke " + t.Name,
		})
	}
}
