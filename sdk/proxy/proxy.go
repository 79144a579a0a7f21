// Package proxy lets adapters connect to their servers through a SOCKS5 (RFC 1928, RFC 1929) or
// HTTP CONNECT (RFC 9110, section 9.3.6) proxy. Most adapters use it through package netconf,
// which adds TLS.
//
// The proxy resolves the server's name. Traffic passes through unchanged, so TLS and SSH are end
// to end.
package proxy

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk"
)

// Proxy types, as URL schemes.
const (
	socks5      = "socks5"
	httpConnect = "http"
)

// credentialMax is the maximum length of a SOCKS5 user name or password (RFC 1929).
const credentialMax = 255

// Proxy holds an endpoint's proxy properties. If no proxy is set, connections are direct.
type Proxy struct {
	Proxy         string     `json:"proxy,omitempty" reach:"1080,instead" jsonschema_description:"Proxy for connections to the server: socks5://host:port or http://host:port (CONNECT). The proxy resolves the server's name, so the node only needs to reach the proxy."`
	ProxyUser     string     `json:"proxy_user,omitempty" jsonschema_description:"User name for the proxy."`
	ProxyPassword sdk.Secret `json:"proxy_password,omitempty" jsonschema_description:"Password for proxy_user."`
}

// Used reports whether a proxy is configured.
func (p Proxy) Used() bool { return p.Proxy != "" }

// Problems validates the properties and returns any problems as [sdk.PropertyError] values.
func (p Proxy) Problems() []error {
	var errs []error
	add := func(property, format string, args ...any) {
		errs = append(errs, sdk.PropertyErrorf(property, format, args...))
	}
	user := p.ProxyUser
	password := p.ProxyPassword.Reveal()
	if !p.Used() {
		if user != "" {
			add("proxy_user", "has no effect without proxy; set proxy or remove proxy_user")
		}
		if password != "" {
			add("proxy_password", "has no effect without proxy; set proxy or remove proxy_password")
		}
		return errs
	}
	userWithoutPassword := user != "" && password == ""
	kind, _, err := p.parse()
	if err != nil {
		add("proxy", "%v", err)
	}
	switch {
	case password != "" && user == "":
		add("proxy_password", "has no effect without proxy_user; set proxy_user")
	case kind == socks5 && userWithoutPassword:
		add("proxy_password", "is missing; socks5 requires a password when proxy_user is set")
	case len(password) > credentialMax:
		add("proxy_password", "is %d bytes long; the limit is %d", len(password), credentialMax)
	case strings.ContainsAny(password, "\r\n\x00"):
		add("proxy_password", "contains a line break or a NUL; if it comes from a file, check for a trailing newline")
	}
	switch {
	case len(user) > credentialMax:
		add("proxy_user", "is %d bytes long; the limit is %d", len(user), credentialMax)
	case strings.ContainsAny(user, "\r\n\x00"):
		add("proxy_user", "contains a line break or a NUL")
	case kind == httpConnect && strings.Contains(user, ":"):
		add("proxy_user", "contains a colon, which HTTP basic authentication does not allow (RFC 7617)")
	}
	return errs
}

// parse parses the proxy URL. Its errors never include text that may contain a password.
func (p Proxy) parse() (kind, address string, err error) {
	u, err := url.Parse(p.Proxy)
	const want = "use socks5://host:port or http://host:port"
	switch {
	case err != nil:
		return "", "", errors.New("is not a URL; " + want)
	case u.User != nil:
		return "", "", errors.New("must not contain credentials; set proxy_user and proxy_password instead")
	case u.Scheme != socks5 && u.Scheme != httpConnect:
		return "", "", fmt.Errorf("unsupported proxy type %q; %s", u.Scheme, want)
	case u.Hostname() == "" || u.Port() == "":
		return "", "", fmt.Errorf("%q lacks a host or a port; %s", p.Proxy, want)
	case strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "":
		return "", "", fmt.Errorf("%q must not have a path, query or fragment; %s", p.Proxy, want)
	}
	return u.Scheme, u.Host, nil
}

// Dialer opens connections, directly or through a proxy.
type Dialer struct {
	props         Proxy
	kind, address string
	timeout       time.Duration
}

// Dialer returns a dialer for these properties. The timeout applies to each connection attempt,
// including the proxy handshake.
func (p Proxy) Dialer(timeout time.Duration) (*Dialer, error) {
	d := &Dialer{props: p, timeout: timeout}
	if !p.Used() {
		return d, nil
	}
	var err error
	if d.kind, d.address, err = p.parse(); err != nil {
		return nil, &sdk.PropertyError{Property: "proxy", Problem: err.Error()}
	}
	return d, nil
}

// DialContext connects to address (host:port) and wraps the connection with [sdk.Guard]. ctx
// must be the context passed to the adapter's method, or derived from it. Even through a proxy,
// the result is a plain TCP connection that supports CloseWrite; its RemoteAddr is then the
// proxy's address.
func (d *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return d.DialUnfenced(ctx, fencedTCP, network, address)
}

// DialUnfenced is like DialContext, but returns the socket without [sdk.Guard]. If tcp is not nil,
// it opens the socket.
func (d *Dialer) DialUnfenced(ctx context.Context, tcp func(context.Context, string, string) (net.Conn, error), network, address string) (net.Conn, error) {
	if tcp == nil {
		tcp = sockets.DialContext
	}
	ctx, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	if !d.props.Used() {
		return tcp(ctx, network, address)
	}
	conn, err := tcp(ctx, "tcp", d.address)
	if err != nil {
		return nil, fmt.Errorf("connect to the proxy %s: %w", d.address, err)
	}
	if err := d.handshake(ctx, conn, address); err != nil {
		_ = conn.Close() // nothing was sent to the server
		return nil, fmt.Errorf("connect to %s through the proxy %s: %w", address, d.address, d.redact(err))
	}
	return conn, nil
}

// keepAlive prevents firewalls from dropping idle connections, such as an FTP control connection
// during a transfer. Sending NOOP is not an option: many servers do not read commands during a
// transfer, so the reply may come before or after the transfer's reply, and some close the
// connection. Idle is below one minute, the shortest idle timeout that firewalls use.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 30 * time.Second, Interval: 15 * time.Second, Count: 6}

var sockets = net.Dialer{KeepAliveConfig: keepAlive}

func fencedTCP(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := sockets.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return sdk.Guard(ctx, conn), nil
}

// handshake asks the proxy to connect to address. It is aborted when ctx is done.
func (d *Dialer) handshake(ctx context.Context, conn net.Conn, address string) error {
	if err := conn.SetDeadline(time.Now().Add(d.timeout)); err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	var err error
	if d.kind == socks5 {
		err = d.handshakeSOCKS(ctx, conn, address)
	} else {
		err = d.handshakeHTTP(conn, address)
	}
	// The SOCKS library also watches ctx, and can return before the AfterFunc has started.
	if !stop() || ctx.Err() != nil {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return fmt.Errorf("no response within %v: %w", d.timeout, context.Cause(ctx))
		}
		return context.Cause(ctx)
	}
	if err != nil {
		return err
	}
	return conn.SetDeadline(time.Time{})
}

// redact removes the password from an error, because some proxies echo rejected requests.
func (d *Dialer) redact(err error) error {
	text := err.Error()
	if hidden := credential.Hide(text, d.props.ProxyPassword.Reveal()); hidden != text {
		return errors.New(hidden)
	}
	return err
}
