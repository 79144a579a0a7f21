package mq

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Servers holds the addresses and connection settings of one broker.
type Servers struct {
	// Addresses are host:port.
	Addresses []string
	// TLS applies to all addresses.
	TLS bool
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
	reached := false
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
		if ctx.Err() != nil {
			break
		}
	}
	if !reached {
		return sdk.Unreached(errors.Join(errs...))
	}
	return errors.Join(errs...)
}

// DialOne connects to one address.
func (s Servers) DialOne(ctx context.Context, network, address string) (net.Conn, error) {
	var d net.Dialer
	c, err := d.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c = deadlineConn{sdk.Guard(ctx, c), s.Timeout}
	if !s.TLS {
		return c, nil
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	cfg := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if s.Certificate != nil {
		// Send it even if the server lists other CAs, so that the server reports why it is rejected.
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return s.Certificate, nil }
	}
	if s.CAFile != "" {
		pem, err := os.ReadFile(s.CAFile)
		if err != nil {
			c.Close()
			return nil, fmt.Errorf("ca_file: %w", err)
		}
		cfg.RootCAs = x509.NewCertPool()
		if !cfg.RootCAs.AppendCertsFromPEM(pem) {
			c.Close()
			return nil, fmt.Errorf("ca_file %s contains no PEM certificates", s.CAFile)
		}
	}
	secure := tls.Client(c, cfg)
	if err := secure.HandshakeContext(ctx); err != nil {
		c.Close()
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

// Write implements net.Conn.
func (b deadlineConn) Write(p []byte) (int, error) {
	if err := b.SetWriteDeadline(time.Now().Add(b.timeout)); err != nil {
		return 0, err
	}
	return b.Conn.Write(p)
}
