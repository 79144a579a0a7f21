package doctor

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/transport"
)

// CertificateProblem runs Certificates as part of validating a node file.
func CertificateProblem(n *config.Node) (problem, remedy string, certain bool) {
	for _, path := range []string{n.TLS.CA, n.TLS.Cert, n.TLS.Key} {
		f, err := os.Open(path)
		if err != nil {
			return "cannot read the certificates: " + err.Error(), "run this command on the node's machine, as the service user", false
		}
		_ = f.Close()
	}
	switch f := Certificates(n.TLS, n.Listen.Advertised(n.Listen.Cluster), time.Now())[0]; f.State {
	case Wrong:
		return f.Text, f.Remedy, true
	case Warning:
		return "the certificate expires soon: " + f.Text, f.Remedy, false
	}
	return "", "", true
}

// Certificates checks that other nodes will accept this node's certificate: its CA, validity
// period, key usages and subject alternative name.
func Certificates(t config.TLSSection, clusterAddress string, now time.Time) []Finding {
	loaded, err := transport.LoadTLS(t.CA, t.Cert, t.Key)
	if err != nil {
		return []Finding{{"certificate", Wrong, err.Error(), "check the paths in the node file's tls section, and that the service user can read them"}}
	}
	trusted, _ := os.ReadFile(t.CA) // LoadTLS has just read it
	ends := nodecerts.OfNode(loaded, trusted).MostUrgent(now)
	if ends.Expired(now) {
		return []Finding{{"certificate", Wrong, ends.Describe("this node", now, time.UTC) + " UTC", ends.Remedy(now)}}
	}
	leaf := loaded.Certificates[0].Leaf
	between := x509.NewCertPool()
	for _, der := range loaded.Certificates[0].Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			between.AddCert(c)
		}
	}
	host, _, _ := net.SplitHostPort(clusterAddress)
	for _, purpose := range []struct {
		usage x509.ExtKeyUsage
		name  string
	}{{x509.ExtKeyUsageServerAuth, cmp.Or(loaded.ServerName, host)}, {x509.ExtKeyUsageClientAuth, ""}} {
		_, err := leaf.Verify(x509.VerifyOptions{
			Roots: loaded.RootCAs, Intermediates: between, CurrentTime: now, DNSName: purpose.name, KeyUsages: []x509.ExtKeyUsage{purpose.usage},
		})
		if err != nil {
			return []Finding{{"certificate", Wrong, "other nodes will reject " + t.Cert + ": " + err.Error(), remedyFor(err, host)}}
		}
	}
	if loaded.ServerName != "" {
		host = "any address"
	}
	f := Finding{About: "certificate", State: Fine, Text: fmt.Sprintf("issued to %s for %s, valid until %s", leaf.Subject.CommonName, host, leaf.NotAfter.UTC().Format(time.DateOnly))}
	if ends.Due(now) {
		f.State, f.Remedy = Warning, ends.Remedy(now)
		if ends.CA != "" {
			f.Text += "; its CA expires on " + ends.End.UTC().Format(time.DateOnly)
		}
	}
	return []Finding{f}
}

func remedyFor(err error, host string) string {
	var name x509.HostnameError
	var unknown x509.UnknownAuthorityError
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, &name):
		return "issue a certificate with the subject alternative name " + host + ", the address in listen.cluster or listen.advertise"
	case errors.As(err, &unknown):
		return "sign the certificate with the CA in tls.ca, which must be the same on every node"
	case errors.As(err, &invalid) && invalid.Reason == x509.IncompatibleUsage:
		return "issue a certificate for both serverAuth and clientAuth, because nodes act as both server and client"
	}
	return "check this machine's clock, or replace the files with a new certificate; a running node reloads them automatically"
}
