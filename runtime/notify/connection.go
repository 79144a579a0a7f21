package notify

import (
	"context"
	"crypto/tls"
	"time"

	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// connectTimeout limits connecting. The caller's context limits the whole notification.
const connectTimeout = 30 * time.Second

// Connection holds the TLS, proxy and OAuth settings of a channel.
type Connection struct {
	Client netconf.Client
	Tokens netconf.Tokens
}

// route is a Connection that is ready for one notification.
type route struct {
	dialer *netconf.Dialer
	tls    *tls.Config
	token  string // empty without OAuth
}

// open prepares a notification to host. c may be nil.
func (c *Connection) open(ctx context.Context, host string) (r route, err error) {
	if c == nil {
		c = &Connection{}
	}
	r.dialer = netconf.NewDialer(ctx, c.Client, connectTimeout)
	if r.tls, err = c.Client.TLSConfig(host); err != nil {
		return r, err
	}
	// One ca_file serves both channels, of which one is often a public service.
	if err = c.Client.TrustSystemCAs(r.tls); err != nil {
		return r, err
	}
	if tokens := c.Tokens; tokens.UsesToken() {
		tokens.UseDialer(r.dialer)
		r.token, err = tokens.AccessToken(ctx)
	}
	return r, err
}
