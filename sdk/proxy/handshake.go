package proxy

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/net/proxy"
)

// headerMax is the maximum size of an HTTP proxy's response header, in bytes.
const headerMax = 64 << 10

// handshakeSOCKS performs the SOCKS5 handshake on conn. It discards the connection that the
// library returns, because that wrapper hides CloseWrite.
func (d *Dialer) handshakeSOCKS(ctx context.Context, conn net.Conn, address string) error {
	var login *proxy.Auth
	if d.props.ProxyUser != "" {
		login = &proxy.Auth{User: d.props.ProxyUser, Password: d.props.ProxyPassword.Reveal()}
	}
	dialer, err := proxy.SOCKS5("tcp", d.address, login, existingConn{conn})
	if err != nil {
		return err
	}
	inContext, ok := dialer.(proxy.ContextDialer)
	if !ok {
		return fmt.Errorf("socks5: %T does not implement DialContext", dialer)
	}
	if _, err := inContext.DialContext(ctx, "tcp", address); err != nil {
		return fmt.Errorf("%w%s", err, socksHint(err))
	}
	return nil
}

func socksHint(err error) string {
	switch text := err.Error(); {
	case strings.Contains(text, "no acceptable authentication methods"), strings.Contains(text, "username/password"):
		return "; check proxy_user and proxy_password"
	case strings.Contains(text, "not allowed by ruleset"):
		return "; ask the proxy's administrator to allow this address and port"
	case strings.Contains(text, "unexpected protocol version"):
		return "; check whether it is an http proxy"
	}
	return ""
}

// existingConn is a dialer that returns an established connection.
type existingConn struct{ conn net.Conn }

func (m existingConn) Dial(string, string) (net.Conn, error) { return m.conn, nil }

func (m existingConn) DialContext(context.Context, string, string) (net.Conn, error) {
	return m.conn, nil
}

func (d *Dialer) handshakeHTTP(conn net.Conn, address string) error {
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{}}
	request.Header.Set("User-Agent", "Fairlead")
	if d.props.ProxyUser != "" {
		login := d.props.ProxyUser + ":" + d.props.ProxyPassword.Reveal()
		request.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(login)))
	}
	if err := request.Write(conn); err != nil {
		return err
	}
	// Read one byte at a time, because anything after the header comes from the server and must
	// stay on the connection. A CONNECT response has no body to close.
	answer := bufio.NewReader(oneByteReader{io.LimitReader(conn, headerMax)})
	response, err := http.ReadResponse(answer, request) //nolint:bodyclose // the body is the tunnel
	if err != nil {
		return fmt.Errorf("read the CONNECT response: %w; check whether it is a socks5 proxy", err)
	}
	hint := ""
	switch code := response.StatusCode; {
	case code >= 200 && code < 300:
		return nil
	case code == http.StatusProxyAuthRequired || code == http.StatusUnauthorized:
		hint = "; check proxy_user and proxy_password"
	case code == http.StatusForbidden || code == http.StatusMethodNotAllowed:
		return fmt.Errorf("the proxy returned %s; %w", response.Status, errNoTunnel)
	}
	return fmt.Errorf("the proxy returned %s%s", response.Status, hint)
}

// oneByteReader reads one byte at a time.
type oneByteReader struct{ io.Reader }

// Read implements io.Reader.
func (b oneByteReader) Read(p []byte) (int, error) { return b.Reader.Read(p[:min(1, len(p))]) }
