package notify

import (
	"context"
	"crypto/tls"
	"errors"
	"net/smtp"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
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

// xoauth2 logs in to a mail server with an access token.
type xoauth2 struct{ user, token string }

// Start implements [smtp.Auth].
func (a xoauth2) Start(server *smtp.ServerInfo) (string, []byte, error) {
	if !server.TLS {
		return "", nil, errors.New("an access token requires TLS; remove smtp_tls: none")
	}
	return "XOAUTH2", a.response(), nil
}

func (a xoauth2) response() []byte {
	return []byte("user=" + a.user + "\x01auth=Bearer " + a.token + "\x01\x01")
}

// Next implements [smtp.Auth]. A challenge describes an error, and needs an empty response.
func (xoauth2) Next(_ []byte, more bool) ([]byte, error) {
	if more {
		return []byte{}, nil
	}
	return nil, nil
}

// logIn authenticates, and keeps an echoed token out of the error.
func (a xoauth2) logIn(c *smtp.Client) error {
	if err := c.Auth(a); err != nil {
		return errors.New(credential.Hide(err.Error(), string(a.response()), a.token))
	}
	return nil
}
