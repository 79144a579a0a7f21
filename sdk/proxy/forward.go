package proxy

import (
	"errors"
	"net/url"
)

var errNoTunnel = errors.New("ask the proxy's administrator to allow CONNECT to this address and port")

// Forwarder returns the proxy's URL, with its credentials, if a dial has failed because the proxy allows
// no tunnel to the address, and otherwise nil. Such a proxy may still forward plain HTTP requests.
func (p Proxy) Forwarder(dialErr error) *url.URL {
	_, address, err := p.parse()
	if err != nil || !errors.Is(dialErr, errNoTunnel) {
		return nil
	}
	u := &url.URL{Scheme: httpConnect, Host: address}
	if p.ProxyUser != "" {
		u.User = url.UserPassword(p.ProxyUser, p.ProxyPassword.Reveal())
	}
	return u
}
