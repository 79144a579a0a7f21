package node

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestConsoleCertificateIsReloaded(t *testing.T) {
	ca, err := authority.New("company", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	f := &config.Node{}
	file := filepath.Join(t.TempDir(), "console.pem")
	f.Cluster.Name, f.Listen.HTTPTLS, f.Listen.HTTPCert, f.Listen.HTTPKey = "test", true, file, file
	n := &Node{cfg: Config{File: f}, log: slog.New(slog.DiscardHandler)}
	if _, err := n.httpTLS(); err == nil || !strings.Contains(err.Error(), "listen.http_cert") {
		t.Fatalf("without the file: got %v, want an error that names the key", err)
	}
	write := func(host string, cut int) {
		t.Helper()
		data, err := ca.Issue("Node-A", []string{"10.0.0.11", "0.0.0.0", host}, time.Now())
		if err == nil {
			err = os.WriteFile(file, data[:len(data)-cut], 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	write("first.example", 0)
	secured, err := n.httpTLS()
	if err != nil {
		t.Fatal(err)
	}
	serves := func(hosts ...string) (leaf *x509.Certificate) {
		t.Helper()
		c, err := secured.GetConfigForClient(&tls.ClientHelloInfo{})
		if err != nil {
			t.Fatal(err)
		}
		leaf = c.Certificates[0].Leaf
		for _, host := range hosts {
			if err := leaf.VerifyHostname(host); err != nil {
				t.Error(err)
			}
		}
		return leaf
	}
	leaf := serves("first.example", "10.0.0.11", "node-a")
	if !authority.HasNames(leaf, "Node-A", []string{"10.0.0.11", ""}) || authority.HasNames(leaf, "Node-A", []string{"10.0.0.12"}) {
		t.Errorf("HasNames is wrong about %v, %v", leaf.DNSNames, leaf.IPAddresses)
	}
	write("second.example", 100) // partially written
	serves("first.example")
	write("second.example", 0)
	serves("second.example")
}
