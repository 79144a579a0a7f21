package listener

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// expiryWarning is how long before its expiry the server certificate is reported.
const expiryWarning = 14 * 24 * time.Hour

// certificate returns the server certificate, or nil without TLS.
func (p Properties) certificate() (*tls.Certificate, error) {
	if p.TLS == nil {
		return nil, nil
	}
	c, err := tls.X509KeyPair([]byte(p.TLS.Certificate), []byte(p.TLS.Key.Reveal()))
	if err != nil {
		return nil, fmt.Errorf("certificate and key must be a matching pair in PEM format, not paths; use ${file:/path} to read a file (%w)", err)
	}
	return &c, nil
}

// clientCAs returns the issuers of client certificates, or nil if the location needs none.
func (p Properties) clientCAs() (*x509.CertPool, error) {
	if p.ClientCA == "" {
		return nil, nil
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(p.ClientCA)) {
		return nil, errors.New("has no certificate in PEM format; use ${file:/path} to read a file")
	}
	return pool, nil
}

// tlsConfig returns the configuration of a port for its locations, which are listed oldest first.
//
// The path is unknown during the handshake. So the handshake only proves that the client has the
// key of its certificate, and each location verifies the certificate itself.
func tlsConfig(locations []*location) *tls.Config {
	c := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}, ClientCAs: x509.NewCertPool()}
	for _, l := range slices.Backward(locations) { // a renewed certificate takes precedence
		c.Certificates = append(c.Certificates, *l.certificate)
		if l.clientCAs != nil {
			c.ClientCAs.AppendCertsFromPEM([]byte(l.p.ClientCA))
			// A resumed session may be from a time when no certificate was requested.
			c.ClientAuth, c.SessionTicketsDisabled = tls.RequestClientCert, true
		}
	}
	return c
}

// hasTrustedCertificate verifies the client certificate, once per connection and location.
func (l *location) hasTrustedCertificate(r *http.Request) bool {
	if r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
		return false
	}
	chain, conn := r.TLS.PeerCertificates, connectionOf(r)
	if conn.trustedBy == l && time.Now().Before(chain[0].NotAfter) {
		return true
	}
	options := x509.VerifyOptions{Roots: l.clientCAs, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	if _, err := chain[0].Verify(options); err != nil {
		l.env.Log.Debug("client certificate refused", "remote", r.RemoteAddr, "error", err)
		return false
	}
	conn.trustedBy = l
	return true
}

func certificateNames(c *x509.Certificate) []string {
	names := slices.Concat([]string{c.Subject.CommonName}, c.DNSNames, c.EmailAddresses)
	for _, uri := range c.URIs {
		names = append(names, uri.String())
	}
	return names
}

// expiryNotice returns a warning if the server certificate expires soon, or "".
func (l *location) expiryNotice(now time.Time) string {
	if l.certificate == nil || l.certificate.Leaf.NotAfter.Sub(now) > expiryWarning {
		return ""
	}
	return fmt.Sprintf("the server certificate is not valid after %s; renew tls.certificate", l.certificate.Leaf.NotAfter.UTC().Format(time.RFC3339))
}
