package node

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func alertsMention(t *testing.T, n *Node, text string) bool {
	s, err := n.Status(t.Context())
	return err == nil && slices.ContainsFunc(s.Attention, func(a api.Attention) bool { return strings.Contains(a.Text, text) })
}

func TestExpiredTokenAlertsWhileItIsPresented(t *testing.T) {
	t.Parallel()
	n := startNodes(t, longLease)[0]
	until(t, "the ledger is upgraded", n.peers.Upgraded)
	made, err := n.backend.MakeToken(t.Context(), "shop", api.TokenRequest{Role: api.RoleViewer, ValidForMS: 2000})
	if err != nil {
		t.Fatal(err)
	}
	until(t, "the token has expired", func() bool { return time.Now().After(*made.Expires) })
	until(t, "the rejected client raises an alert", func() bool {
		return n.backend.TokenOf(made.Secret) == nil && alertsMention(t, n, "token shop expired on")
	})
	until(t, "the unused token is forgotten", func() bool { return !alertsMention(t, n, "token shop") })
}

func TestCAAndConsoleCertificateAlertUntilReplaced(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }
	issue := func(issuer *certificates.Certificate, name string, daysLeft int) *certificates.Certificate {
		made, err := certificates.New(issuer, func(c *x509.Certificate) {
			c.Subject.CommonName, c.NotBefore, c.NotAfter = name, time.Now().AddDate(-1, 0, 0), time.Now().AddDate(0, 0, daysLeft)
		})
		if err == nil {
			err = made.Write(path(name+".pem"), path(name+".key"))
		}
		if err != nil {
			t.Fatal(err)
		}
		return made
	}
	ca := issue(nil, "ca", 9)
	issue(ca, "node", 365)
	issue(nil, "console", -1)
	n := startPrepared(t, func(n *Node) {
		f := n.cfg.File
		f.TLS = config.TLSSection{CA: path("ca.pem"), Cert: path("node.pem"), Key: path("node.key")}
		f.Listen.HTTPTLS, f.Listen.HTTPCert, f.Listen.HTTPKey = true, path("console.pem"), path("console.key")
	}, longLease)[0]
	const aboutCA, aboutConsole = `CA "CN=ca" for the certificate of node node-a expires on`, "the console certificate of node node-a expired on"
	until(t, "both alerts are raised", func() bool { return alertsMention(t, n, aboutCA) && alertsMention(t, n, aboutConsole) })
	if got := n.snapshot().CertificateEnds; got != float64(ca.Leaf.NotAfter.Unix()) {
		t.Errorf("the metric is %v, want the CA's expiry", got)
	}

	next := issue(nil, "next", 3650)
	if err := os.WriteFile(path("ca.pem"), append(ca.PEM(), next.PEM()...), 0o600); err != nil {
		t.Fatal(err)
	}
	issue(next, "node", 365)
	issue(nil, "console", 365)
	until(t, "both alerts have cleared", func() bool { return !alertsMention(t, n, "certificate of node") })
}
