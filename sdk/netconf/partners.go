package netconf

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/partnercerts"
	"github.com/fairlead-io/fairlead/sdk"
)

// watchPartners returns the endpoint's tracker, and turns its warning into an alert.
func watchPartners(ctx context.Context) *partnercerts.Tracker {
	partners := partnercerts.From(ctx)
	sdk.Watch(ctx, "partner certificates", func() string { return partners.Warning(time.Now()) })
	return partners
}

// trackedConfig returns a client configuration whose handshakes record the server's certificate.
func (d *Dialer) trackedConfig(props ClientTLS, host string) (*tls.Config, error) {
	cfg, err := props.TLSConfig(host)
	if err != nil || props.InsecureSkipVerify {
		return cfg, err
	}
	verify := cfg.VerifyConnection
	cfg.VerifyConnection = func(state tls.ConnectionState) error {
		if err := verify(state); err != nil || len(state.PeerCertificates) == 0 {
			return err
		}
		leaf := state.PeerCertificates[0]
		chains := state.VerifiedChains
		if len(chains) == 0 { // a pin outlasts the expiry, but not the renewal that is due
			chains = [][]*x509.Certificate{{leaf}}
		}
		server := "server " + cmp.Or(host, state.ServerName, holderOf(leaf))
		serverRenewals.record(serverUse{d.partners, server}, chains, time.Now())
		return nil
	}
	return cfg, nil
}

// recordClient records the verified chains of a client, if it has any.
func (s *Server) recordClient(chains [][]*x509.Certificate) {
	if len(chains) > 0 {
		s.partners.Record("client "+holderOf(chains[0][0]), chains, time.Now())
	}
}

// holderOf returns a quoted name that stays the same when a certificate is renewed.
func holderOf(c *x509.Certificate) string {
	alternatives := fmt.Sprint(c.DNSNames, c.EmailAddresses, c.URIs, c.IPAddresses)
	return fmt.Sprintf("%q", cmp.Or(c.Subject.CommonName, c.Subject.String(), alternatives))
}
