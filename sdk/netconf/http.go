package netconf

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"strconv"
	"time"
)

const (
	maxIdleConnections = 64
	idleTimeout        = 30 * time.Second
	maxHeaderBytes     = 256 << 10
)

// AllowRenegotiation is an option of [Dialer.Handshake] for HTTP/1.1. IIS asks for the client
// certificate only after it has seen the request's path.
func AllowRenegotiation(cfg *tls.Config) { cfg.Renegotiation = tls.RenegotiateFreelyAsClient }

// Transport returns a new HTTP/1.1 transport that connects with the dialer and leaves compressed
// bodies as they are. The dialer's timeout also limits the wait for a response's headers; the
// request's context must limit its body. Call CloseIdleConnections when the endpoint closes.
func (d *Dialer) Transport() *http.Transport {
	return &http.Transport{
		DialContext: d.DialContext,
		DialTLSContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := d.DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			secure, err := d.Handshake(ctx, conn, address, AllowRenegotiation)
			if err != nil {
				return nil, err
			}
			return secure, nil
		},
		ResponseHeaderTimeout: d.timeout, ExpectContinueTimeout: time.Second, MaxResponseHeaderBytes: maxHeaderBytes,
		MaxIdleConns: maxIdleConnections, MaxIdleConnsPerHost: maxIdleConnections, IdleConnTimeout: idleTimeout,
		DisableCompression: true,
	}
}

// HTTPClient returns a client with a new [Dialer.Transport]. It does not follow redirects, which
// could take credentials and the client certificate elsewhere.
func (d *Dialer) HTTPClient() *http.Client {
	return &http.Client{Transport: d.Transport(), CheckRedirect: refuseRedirect}
}

func refuseRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// TrustSystemCAs makes a configuration from [ClientTLS.TLSConfig] trust the system's CAs in addition
// to those in ca_file. It is for properties that apply to both a private and a public service.
func (c ClientTLS) TrustSystemCAs(cfg *tls.Config) error {
	if c.CAFile == "" {
		return nil
	}
	b, err := readBundle("ca_file", c.CAFile)
	if err != nil {
		return err
	}
	if pool, err := x509.SystemCertPool(); err == nil {
		for _, ca := range b.certificates {
			pool.AddCert(ca)
		}
		cfg.RootCAs = pool
	}
	return nil
}

// RetryAfter returns the wait that a response asks for, or 0. sdk.Throttled caps it.
func RetryAfter(h http.Header, now time.Time) time.Duration {
	value := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(value, 10, 31); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(seconds) * time.Second
	}
	until, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	if date, err := http.ParseTime(h.Get("Date")); err == nil { // the server's clock may differ
		now = date
	}
	return max(until.Sub(now), 0)
}

// LoginClient returns a client for one request to a service that issues credentials. It uses the
// proxy and the client certificate, and trusts ca_file in addition to the system's CAs.
func (d *Dialer) LoginClient() (*http.Client, error) {
	transport, err := d.loginTransport()
	return &http.Client{Transport: transport, CheckRedirect: refuseRedirect, Timeout: tokenTime}, err
}

func (d *Dialer) loginTransport() (*http.Transport, error) {
	props := ClientTLS{CAFile: d.client.CAFile, ClientCertificate: d.client.ClientCertificate, ClientKey: d.client.ClientKey}
	cfg, err := d.trackedConfig(props, "")
	if err != nil {
		return nil, err
	}
	AllowRenegotiation(cfg)
	return &http.Transport{DialContext: d.DialContext, TLSClientConfig: cfg, DisableKeepAlives: true}, props.TrustSystemCAs(cfg)
}

// tokenClient returns a client for one OAuth 2.0 token request. It ignores server_name, tls_pins
// and insecure_skip_verify, which apply only to the endpoint's own server.
func (t Tokens) tokenClient(ctx context.Context) (*http.Client, error) {
	d := t.dialer
	if d == nil {
		d = NewDialer(ctx, Client{}, tokenTime)
	}
	if d.client.CleartextProblem("token_url", t.TokenURL, TLSAuto) != nil {
		return nil, errors.New("token_url must be an https:// URL if the endpoint has a proxy")
	}
	transport, err := d.loginTransport()
	if err != nil {
		return nil, err
	}
	client := &http.Client{Transport: lenientTokens{transport}, CheckRedirect: refuseRedirect}
	if !t.httpEndpoint {
		client.CheckRedirect = nil
		transport.TLSClientConfig.GetClientCertificate = nil
		if !d.client.Used() {
			transport.Proxy = http.ProxyFromEnvironment
		}
	}
	return client, nil
}
