// Package netconf gives adapters their connection settings and connections: TLS for clients and
// servers, proxies, OAuth 2.0 tokens and timeouts. docs/reference/connections.md describes the
// properties.
//
// A client embeds [Client] in its properties, adds [Client.Problems] to its validation, and calls
// [Open] in its open function. A listener embeds [ServerTLS]. Connections of a [Dialer] are fenced
// by the lease, CA files are reread for every connection, and certificates raise an alert before
// they expire.
package netconf

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/partnercerts"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/proxy"
)

// Values of the tls property that mean the same in every adapter.
const (
	TLSNone     = "none"
	TLSRequired = "required"
	// TLSAuto stands for one of the others; see [Client.AutoTLS].
	TLSAuto = "auto"
)

// Proxy holds the proxy properties. A protocol without TLS embeds it instead of [Client].
type Proxy = proxy.Proxy

// Client holds the properties of outgoing connections. The adapter adds the address, tls and
// timeout properties, whose defaults depend on the protocol.
type Client struct {
	ClientTLS
	Proxy
}

// Problems returns the errors that the schema cannot express. It reads no files, because any node
// may validate a deployment.
func (c Client) Problems() []error { return append(c.ClientTLS.Problems(), c.Proxy.Problems()...) }

// DialFunc opens a connection, like [net.Dialer.DialContext].
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

type dialKey struct{}

// WithDial replaces the network in tests. A [Dialer] that is created with the returned context
// opens its sockets with dial. The proxy, the lease and TLS still apply on top of them.
func WithDial(ctx context.Context, dial DialFunc) context.Context {
	return context.WithValue(ctx, dialKey{}, dial)
}

// Dialer opens the connections of one endpoint. It is safe for concurrent use.
type Dialer struct {
	client  Client
	timeout time.Duration
	// endpoint carries the lease. A dial's own context may lack it, because libraries also connect
	// in the background.
	endpoint context.Context
	partners *partnercerts.Tracker
}

// NewDialer returns a dialer, and watches its certificates for expiry. ctx must be the context of
// the endpoint's open function; its cancellation is ignored. The timeout applies to connecting,
// including the proxy's handshake, and separately to the TLS handshake.
func NewDialer(ctx context.Context, c Client, timeout time.Duration) *Dialer {
	if c.CAFile != "" || c.ClientCertificate != "" {
		sdk.Watch(ctx, "client certificates", func() string { return c.ExpiryWarning(time.Now()) })
	}
	return &Dialer{client: c, timeout: timeout, endpoint: context.WithoutCancel(ctx), partners: watchPartners(ctx)}
}

// Open is like [NewDialer], but reports unusable certificates now instead of at each connection.
func Open(ctx context.Context, c Client, timeout time.Duration) (*Dialer, error) {
	if _, err := c.TLSConfig(""); err != nil {
		return nil, err
	}
	return NewDialer(ctx, c, timeout), nil
}

// DialContext connects to address (host:port), through the proxy if there is one, and fences the
// connection with [sdk.Guard]. It does not start TLS.
func (d *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := d.Unfenced(nil)(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return sdk.Guard(d.endpoint, conn), nil
}

// Unfenced returns a dial function for callers that need the socket itself. They must apply
// [sdk.Guard] before they write. If sockets is not nil, it replaces the default [net.Dialer].
func (d *Dialer) Unfenced(sockets DialFunc) DialFunc {
	if replaced, ok := d.endpoint.Value(dialKey{}).(DialFunc); ok {
		sockets = replaced
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		route, err := d.client.Dialer(d.timeout)
		if err != nil {
			return nil, err
		}
		return route.DialUnfenced(ctx, sockets, network, address)
	}
}

// Direct returns a dialer that ignores the proxy.
func (d *Dialer) Direct() *Dialer {
	direct := *d
	direct.client.Proxy = Proxy{}
	return &direct
}

// Client returns the properties of the dialer.
func (d *Dialer) Client() Client { return d.client }

// TLSConfig is [ClientTLS.TLSConfig] for the dialer's properties. Its handshakes also raise an alert
// if the server's certificate expires soon.
func (d *Dialer) TLSConfig(host string) (*tls.Config, error) {
	return d.trackedConfig(d.client.ClientTLS, host)
}

// Handshake starts TLS on a connection to address (host:port). The options adjust the
// configuration. If it fails, it closes conn and returns an error that includes the remedy.
func (d *Dialer) Handshake(ctx context.Context, conn net.Conn, address string, options ...func(*tls.Config)) (secure *tls.Conn, err error) {
	defer func() {
		if err != nil {
			_ = conn.Close()
		}
	}()
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	cfg, err := d.TLSConfig(host)
	if err != nil {
		return nil, err
	}
	for _, option := range options {
		option(cfg)
	}
	ctx, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	secure = tls.Client(conn, cfg)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("TLS handshake: %w%s", err, Hint(err))
	}
	return secure, nil
}

// MarkDialError marks a failed dial as [sdk.Unreached], which allows frequent retries, or as
// [sdk.ConnectFailed] if the proxy may count failed logins.
func (c Client) MarkDialError(err error) error {
	if c.ProxyUser != "" {
		return sdk.ConnectFailed(err)
	}
	return sdk.Unreached(err)
}
