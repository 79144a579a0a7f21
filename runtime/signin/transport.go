package signin

import (
	"fmt"
	"net/http"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// issuerTransport connects to the issuer with the section's CA file and proxy. It reads them for
// each request, so that a new certificate or password needs no restart.
type issuerTransport struct{ cfg *Config }

// RoundTrip implements [http.RoundTripper].
func (t issuerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	client := t.cfg.Section.Connection()
	if given := client.ProxyPassword.Reveal(); given != "" {
		password, err := t.cfg.Secret(r.Context(), given)
		if err != nil {
			return nil, fmt.Errorf("sign_in.proxy_password: %w", err)
		}
		client.ProxyPassword = sdk.Secret(password)
	}
	secure, err := client.TLSConfig("")
	if err == nil {
		err = client.TrustSystemCAs(secure)
	}
	if err != nil {
		return nil, err
	}
	dialer := netconf.NewDialer(r.Context(), client, callTimeout)
	transport := &http.Transport{DialContext: dialer.DialContext, TLSClientConfig: secure, ForceAttemptHTTP2: true, DisableKeepAlives: true}
	if !client.Used() {
		transport.Proxy = http.ProxyFromEnvironment
	}
	return transport.RoundTrip(r)
}
