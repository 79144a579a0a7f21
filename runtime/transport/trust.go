package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"
)

// A certificate is checked when a connection opens, but it can become invalid later: its CA is
// replaced, its node is removed, or it expires. Both sides then close the connection: immediately
// for raft, which reconnects, and after trustTimes.grace for calls, which may be in flight.
// The calls of a removed node get no grace period.

// trustTimes limits how long a connection stays open after its certificate becomes untrusted.
type trustTimes struct {
	every time.Duration // interval between checks of all connections; new credentials trigger one immediately
	grace time.Duration // grace period for calls in flight
}

var defaultTrustTimes = trustTimes{every: 5 * time.Second, grace: 10 * time.Second}

var errRevoked = errors.New("revoked")

// Recheck applies Config.Refuse to all open connections now. It does not block.
func (t *Transport) Recheck() {
	select {
	case t.newTLS <- struct{}{}:
	default:
	}
}

// watchTrust closes connections whose certificates are no longer trusted, until the transport is
// closed.
func (t *Transport) watchTrust() {
	tick := time.NewTicker(t.trust.every)
	defer tick.Stop()
	for {
		select {
		case <-t.ctx.Done():
			return
		case <-tick.C:
		case <-t.newTLS:
		}
		t.closeUntrusted(time.Now())
	}
}

func (t *Transport) closeUntrusted(now time.Time) {
	current := t.tls.Load()
	for _, c := range t.conns.list() {
		if err := t.checkTrust(c, current, now); err != nil {
			t.log.Info("cluster port: closed an untrusted connection", "with", c.RemoteAddr(), "reason", err)
			c.abort()
		}
	}
	for _, c := range t.calls.list() {
		err := t.checkTrust(c, current, now)
		switch {
		case err == nil:
		case errors.Is(err, errRevoked):
			t.log.Info("cluster port: closed an untrusted connection", "with", c.RemoteAddr(), "reason", err)
			c.abort()
		case c.distrusted.IsZero():
			c.distrusted = now
			t.retire(c.dialed)
			t.log.Info("cluster port: closing an untrusted connection after its calls finish", "with", c.RemoteAddr(), "reason", err)
		case now.Sub(c.distrusted) >= t.trust.grace:
			c.abort()
		}
	}
	t.closeRetired(now)
}

// checkTrust returns why the peer's certificate is no longer trusted, or nil.
func (t *Transport) checkTrust(c *tracked, current *tls.Config, now time.Time) error {
	secured, ok := c.Conn.(*tls.Conn)
	if !ok {
		return nil
	}
	chain := secured.ConnectionState().PeerCertificates
	if len(chain) == 0 {
		return nil // a join request
	}
	if t.cfg.Refuse != nil {
		if err := t.cfg.Refuse(chain[0]); err != nil {
			return fmt.Errorf("%w: %w", errRevoked, err)
		}
	}
	if c.trusted == current && now.Before(chain[0].NotAfter) {
		return nil
	}
	others := x509.NewCertPool()
	for _, cert := range chain[1:] {
		others.AddCert(cert)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: current.RootCAs, Intermediates: others, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	if err == nil {
		c.trusted = current
	}
	return err
}

// retired is a client connection that is not used for new calls.
type retired struct {
	close func() error
	at    time.Time
}

// retire makes the next call to address open a new connection.
func (t *Transport) retire(address string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if conn := t.clients[address]; conn != nil {
		delete(t.clients, address)
		t.retired = append(t.retired, retired{conn.Close, time.Now()})
	}
}

// closeRetired closes the retired clients whose grace period has ended.
func (t *Transport) closeRetired(now time.Time) {
	t.mu.Lock()
	var left, over []retired
	for _, r := range t.retired {
		if now.Sub(r.at) >= t.trust.grace {
			over = append(over, r)
		} else {
			left = append(left, r)
		}
	}
	t.retired = left
	t.mu.Unlock()
	for _, r := range over {
		_ = r.close()
	}
}
