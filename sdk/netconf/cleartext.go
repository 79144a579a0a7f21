package netconf

import (
	"net"
	"net/url"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// No password or token leaves the machine unencrypted, unless the endpoint has tls: none. A protocol
// that negotiates TLS requires it with AutoTLS. The others refuse the login in validation.

// AutoTLS returns the meaning of tls: auto for a host. TLS is required if a TLS property is set, or if
// something confidential, such as a password, would leave this machine.
func (c Client) AutoTLS(host string, confidential bool) string {
	if len(c.TLSProperties()) > 0 || confidential && c.leavesMachine(host) {
		return TLSRequired
	}
	return TLSNone
}

// secureSchemes maps the URL schemes without TLS to those with it.
var secureSchemes = map[string]string{"http": "https", "amqp": "amqps", "amqp1": "amqps1", "kafka": "kafkas"}

// CleartextProblem returns an error if a password or token that is sent to a URL would leave this
// machine unencrypted. property holds the URL, and tls is the value of the tls property.
func (c Client) CleartextProblem(property, address, tls string) error {
	u, err := url.Parse(address)
	if err != nil || tls == TLSNone || secureSchemes[u.Scheme] == "" || !c.leavesMachine(u.Hostname()) {
		return nil // an invalid URL is reported elsewhere
	}
	return sdk.PropertyErrorf(property, "%s:// would send credentials over the network unencrypted; use %s://, or set tls: none to allow that",
		u.Scheme, secureSchemes[u.Scheme])
}

// CleartextProblem returns an error if the passwords or tokens of a listener's callers would cross the
// network unencrypted. listen is the value of the listen property.
func (s ServerTLS) CleartextProblem(listen string) error {
	host, _, err := net.SplitHostPort(listen)
	if err != nil || s.TLS != nil || isLoopback(host) {
		return nil
	}
	return sdk.PropertyErrorf("listen", "callers would send credentials over the network unencrypted; "+
		"set tls.certificate and tls.key, or tls: none if a load balancer or sidecar terminates TLS")
}

// leavesMachine counts any proxy as another machine.
func (c Client) leavesMachine(host string) bool { return c.Proxy.Used() || !isLoopback(host) }

func isLoopback(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}
