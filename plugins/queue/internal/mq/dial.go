package mq

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Servers holds the addresses and connection settings of one broker.
type Servers struct {
	// Addresses are host:port.
	Addresses []string
	// TLS applies to all addresses.
	TLS bool
	// Dialer opens the connections. If it is nil, they are direct and use CAFile and Certificate.
	Dialer *netconf.Dialer
	// CAFile is a PEM file with the trusted certificates; default: the system's.
	CAFile string
	// Certificate, if set, is the TLS client certificate.
	Certificate *tls.Certificate
	// Timeout limits each write.
	Timeout time.Duration
}

// ParseServers parses URLs separated by commas. Schemes such as amqps and amqps1 imply TLS, and so
// does a CA file.
func ParseServers(broker, caFile string, timeout time.Duration) (Servers, error) {
	s := Servers{CAFile: caFile, TLS: caFile != "", Timeout: timeout}
	for one := range strings.SplitSeq(broker, ",") {
		u, err := url.Parse(strings.TrimSpace(one))
		if err != nil {
			return s, errors.New("broker: invalid address") // err would quote the URL, which may contain a password
		}
		s.Addresses = append(s.Addresses, u.Host)
		s.TLS = s.TLS || strings.HasSuffix(strings.TrimSuffix(u.Scheme, "1"), "s")
	}
	return s, nil
}

// Dial connects to the servers in turn until use succeeds. If use fails, it must close the
// connection. Every write requires a valid lease and has a deadline. The error is sdk.Unreached if no
// server was reached.
func (s Servers) Dial(ctx context.Context, use func(c net.Conn, host string) error) error {
	var errs []error
	refusals := 0
	reached := s.Dialer != nil && s.Dialer.Client().ProxyUser != "" // the proxy may count failed logins
	for _, address := range s.Addresses {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return err
		}
		c, err := s.DialOne(ctx, "tcp", address)
		if err == nil {
			reached = true
			if err = use(c, host); err == nil {
				return nil
			}
		}
		errs = append(errs, fmt.Errorf("connect to %s: %w", address, err))
		if logins.IsRefused(err) {
			refusals++ // a server that has just started may lack an account that the next one has
		}
		if ctx.Err() != nil {
			break
		}
	}
	if refusals > 0 {
		return logins.Refused(errors.Join(errs...), refusals)
	}
	if !reached {
		return sdk.Unreached(errors.Join(errs...))
	}
	return errors.Join(errs...)
}

// Account identifies a login at the broker.
func (s Servers) Account(user, password string) sdk.Account {
	return sdk.Account{Server: strings.Join(s.Addresses, ","), User: user, Secret: sdk.Secret(password)}
}

// HasClientCertificate reports whether the broker can identify the client by its certificate.
func (s Servers) HasClientCertificate() bool {
	return s.Dialer != nil && s.Dialer.Client().ClientCertificate != ""
}

// DialOne connects to one address.
func (s Servers) DialOne(ctx context.Context, network, address string) (net.Conn, error) {
	d := s.Dialer
	if d == nil {
		d = netconf.NewDialer(ctx, netconf.Client{ClientTLS: netconf.ClientTLS{CAFile: s.CAFile}}, s.Timeout)
	}
	c, err := d.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c = deadlineConn{c, s.Timeout}
	if !s.TLS {
		return c, nil
	}
	secure, err := d.Handshake(ctx, c, address, func(cfg *tls.Config) {
		if s.Certificate != nil {
			cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return s.Certificate, nil }
		}
	})
	if err != nil {
		return nil, err
	}
	return secure, nil
}

// deadlineConn sets a deadline on every write, because a broker that blocks publishers stops
// reading.
type deadlineConn struct {
	net.Conn
	timeout time.Duration
}

// Write implements net.Conn. Each piece has its own deadline, so that a slow line does not count as blocked.
func (b deadlineConn) Write(p []byte) (written int, _ error) {
	for piece := range slices.Chunk(p, 64<<10) {
		if err := b.SetWriteDeadline(time.Now().Add(b.timeout)); err != nil {
			return written, err
		}
		n, err := b.Conn.Write(piece)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}
