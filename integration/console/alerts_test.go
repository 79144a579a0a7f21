package console

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// awaitSymptom waits until an alert of a type is absorbed by one whose key starts with cause.
func (n *node) awaitSymptom(typ, cause string) {
	n.t.Helper()
	client := n.client()
	await.Success(n.t, testcluster.Timeout, func() error {
		s, err := client.Status(n.t.Context())
		if err != nil {
			return err
		}
		for _, a := range s.Attention {
			if a.Type == typ && strings.HasPrefix(a.CausedBy, cause) {
				return nil
			}
		}
		return fmt.Errorf("no %s is caused by %s: %+v", typ, cause, s.Attention)
	})
}

func TestTwoPortsShareTheAlertForAPartnersCertificate(t *testing.T) {
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	template := &x509.Certificate{NotBefore: time.Now().AddDate(-1, 0, 0), NotAfter: time.Now().AddDate(0, 0, 5)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	must(t, err)
	partner := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	partner.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}}
	partner.StartTLS()
	defer partner.Close()
	writeFile(t, "1", n.Dir, "in", "a.json")
	writeFile(t, fmt.Sprintf(`application: shop
receive_locations:
  in: {adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 1s}, to: [a, b]}
send_ports:
  a: &port {adapter: http, endpoint: {url: %q, tls_pins: ["SHA256:%x"]}}
  b: *port
`, n.folder("in"), partner.URL, sha256.Sum256(der)), n.Dir, "app.yaml")
	n.Run("deploy", "app.yaml")
	n.awaitSymptom("partner-certificate", "port/shop.")
}
