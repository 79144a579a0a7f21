package httpserver

import (
	"crypto/tls"
	"net/http"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// tlsConfig returns the configuration for one connection to a port. The oldest location is first.
//
// The path is unknown during the handshake. So the handshake only proves that the client has the
// key of its certificate, and each location verifies the certificate itself.
func tlsConfig(locations []*Location) *tls.Config {
	var servers []*netconf.Server
	for _, l := range slices.Backward(locations) { // a renewed certificate takes precedence
		servers = append(servers, l.TLS)
	}
	c := netconf.SharedConfig(servers...)
	c.NextProtos = []string{"http/1.1"}
	return c
}

// HasTrustedCertificate verifies the client certificate, unless it has just done so for the connection.
func (l *Location) HasTrustedCertificate(r *http.Request) bool {
	if r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
		return false
	}
	chain, conn := r.TLS.PeerCertificates, connectionOf(r)
	if conn.trustedBy == l && time.Since(conn.trustedAt) < netconf.ClientTrustTime {
		return true
	}
	if err := l.TLS.VerifyClient(chain[0], chain[1:]); err != nil {
		l.Env.Log.Debug("client certificate refused", "remote", r.RemoteAddr, "error", err)
		return false
	}
	conn.trustedBy = l
	conn.trustedAt = time.Now()
	return true
}
