package connections

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestExpiryAlertsClearWhenTheFilesAreReplaced(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "http", "mllp"))
	port, release, err := freeport.Take(2)
	check(t, err)
	t.Cleanup(release)
	ca := issue(t, identity{}, "old ca", 9)
	own := issue(t, ca, "old", 5)
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {edi: {clustered: true}}
receive_locations:
  web: {host: edi, adapter: http, to: [mutual], endpoint: {listen: "127.0.0.1:%[1]d", path: /in, auth: none, tls: {certificate: "${file:%[4]s}", key: "${file:%[5]s}"}, client_ca_file: %[3]q}}
  lab: {host: edi, adapter: mllp, to: [trusting], endpoint: {listen: "127.0.0.1:%[2]d", tls: {certificate: "${file:%[4]s}", key: "${file:%[5]s}"}, client_ca: "${file:%[3]s}"}}
send_ports:
  mutual: {host: edi, adapter: mllp, endpoint: {address: "localhost:%[2]d", client_certificate: "${file:%[4]s}", client_key: "${file:%[5]s}"}}
  trusting: {host: edi, adapter: http, endpoint: {url: "https://localhost:%[1]d/unused", ca_file: %[3]q}}
`, port, port+1, ca.file, own.file, own.keyFile), "edi")
	awaitAlerts(t, c, "renew tls.certificate", 2)
	awaitAlerts(t, c, "renew client_ca", 2)
	awaitAlerts(t, c, "renew client_certificate", 1)
	awaitAlerts(t, c, "renew ca_file", 1)

	newCA := issue(t, identity{}, "new ca", 365)
	renewed := issue(t, newCA, "new", 365)
	check(t, newCA.Write(ca.file, ca.keyFile))
	check(t, renewed.Write(own.file, own.keyFile))
	// In TLS 1.2, the handshake includes the server's verdict.
	cfg := &tls.Config{ServerName: "localhost", RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{renewed.Certificate.Certificate}, MaxVersion: tls.VersionTLS12}
	cfg.RootCAs.AddCert(newCA.Leaf)
	for _, port := range []int{port, port + 1} {
		await.Success(t, time.Minute, func() error {
			conn, err := tls.Dial("tcp", fmt.Sprint("127.0.0.1:", port), cfg)
			if err == nil {
				conn.Close()
			}
			return err
		})
	}
	c.AwaitStatus(t, "the alerts to clear", func(s *api.Status) bool { return len(s.Attention) == 0 })
}

func TestNotificationCertificateRaisesAnAlert(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "http"))
	old, renewed := issue(t, identity{}, "old", 5), issue(t, identity{}, "new", 365)
	port, clients := serve(t, &tls.Config{Certificates: []tls.Certificate{renewed.Certificate.Certificate}, ClientAuth: tls.RequireAnyClientCert}, implicit)
	cli := c.CLI(t, c.Nodes[0])
	use := func(id identity) {
		cli.AwaitSuccess("cluster", "set", "notify.url=https://localhost:"+port, "notify.ca_file="+renewed.file,
			"notify.client_certificate=${file:"+id.file+"}", "notify.client_key=${file:"+id.keyFile+"}")
	}
	use(old)
	awaitAlerts(t, c, "renew client_certificate", 1)
	cli.Try("notify", "test") // the server hangs up
	if got := await.Receive(t, "the notification", clients); got != "old" {
		t.Errorf("the server saw the client %q", got)
	}
	use(renewed)
	awaitAlerts(t, c, "renew client_certificate", 0)
}

func awaitAlerts(t *testing.T, c *testcluster.Cluster, text string, want int) {
	t.Helper()
	c.AwaitStatus(t, fmt.Sprintf("%d alerts with %q", want, text), func(s *api.Status) bool {
		got := 0
		for _, a := range s.Attention {
			if strings.Contains(fmt.Sprint(a), text) {
				got++
			}
		}
		return got == want
	})
}
