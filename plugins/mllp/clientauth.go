package main

import (
	"crypto/tls"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// clientAuth finds out whether a receiver accepts the client certificate. With TLS 1.3, the receiver
// decides after the client's handshake has finished, and some refuse by closing without an alert.
// After a write, that close would put the message in doubt, or confirm it with on_close: accept.
type clientAuth struct {
	// wait is the time that the receiver gets to refuse, or 0 if the handshake has decided.
	wait time.Duration
	// ticketCh signals a session ticket, which follows only an accepted certificate (RFC 8446, 4.6.1).
	ticketCh chan struct{}
}

// observe is an option for the handshake.
func (a *clientAuth) observe(cfg *tls.Config) {
	started := time.Now()
	a.ticketCh, cfg.ClientSessionCache = make(chan struct{}, 1), a
	cfg.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		if request.Version >= tls.VersionTLS13 {
			a.wait = checkTime + time.Since(started) // add a round trip
		}
		if len(cfg.Certificates) == 0 {
			return &tls.Certificate{}, nil
		}
		return &cfg.Certificates[0], nil
	}
}

// Get implements tls.ClientSessionCache. Sessions are never resumed.
func (*clientAuth) Get(string) (*tls.ClientSessionState, bool) { return nil, false }

// Put implements tls.ClientSessionCache.
func (a *clientAuth) Put(string, *tls.ClientSessionState) {
	select {
	case a.ticketCh <- struct{}{}:
	default:
	}
}

// awaitClientAuth returns an error if the receiver closes a new connection instead of accepting the
// client certificate.
func (c *client) awaitClientAuth() error {
	if c.auth.wait == 0 {
		return nil
	}
	select {
	case <-c.auth.ticketCh:
	case <-time.After(c.auth.wait):
	case _, open := <-c.framesCh: // a frame is left over from an earlier connection
		if !open && len(c.auth.ticketCh) == 0 {
			return sdk.ConnectFailed(fmt.Errorf("%s requested a client certificate and closed the connection: %w; check client_certificate and client_key", c.props.Address, c.err))
		}
	}
	return nil
}
