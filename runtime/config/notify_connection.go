package config

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/notify"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// MailConnection returns the connection settings for email.
func (n NotifySection) MailConnection() *notify.Connection { return n.connection(n.mailsWithToken()) }

// Webhook returns the sender for the webhook.
func (n NotifySection) Webhook() *notify.HTTP {
	return &notify.HTTP{URL: n.URL, Authorization: n.Authorization, Template: n.Template, TLS: n.TLS, Connection: n.connection(!n.mailsWithToken())}
}

// mailsWithToken decides which channel gets the token, so that the other one never sees it.
func (n NotifySection) mailsWithToken() bool { return n.SMTP != "" && n.User != "" && n.Password == "" }

func (n NotifySection) connection(withToken bool) *notify.Connection {
	c := &notify.Connection{Client: netconf.Client{
		ClientTLS: netconf.ClientTLS{
			CAFile: n.CAFile, ServerName: n.ServerName, InsecureSkipVerify: n.InsecureSkipVerify, TLSPins: n.TLSPins,
			ClientCertificate: n.ClientCertificate, ClientKey: n.ClientKey,
		},
		Proxy: netconf.Proxy{Proxy: n.Proxy, ProxyUser: n.ProxyUser, ProxyPassword: n.ProxyPassword},
	}}
	if withToken {
		c.Tokens = netconf.Tokens{
			TokenURL: n.TokenURL, ClientID: n.ClientID, ClientSecret: n.ClientSecret, ClientAuth: n.ClientAuth,
			Scope: n.Scope, TokenParameters: n.TokenParameters,
		}
	}
	return c
}

// lateReferences returns the keys whose references are resolved for each notification, even in a
// node file, so that a renewed certificate takes effect.
func (n *NotifySection) lateReferences() map[string]*string {
	return map[string]*string{
		"client_certificate": &n.ClientCertificate, "client_key": (*string)(&n.ClientKey),
		"proxy_password": (*string)(&n.ProxyPassword), "client_secret": (*string)(&n.ClientSecret),
	}
}

// NotifyConnection resolves the references that loading a node file leaves in the section.
func (o Resolver) NotifyConnection(ctx context.Context, n NotifySection) (_ NotifySection, err error) {
	for key, value := range n.lateReferences() {
		if *value, err = o.Text(ctx, *value); err != nil {
			return NotifySection{}, fmt.Errorf("notify.%s: %w", key, err)
		}
	}
	return n, nil
}

// notifyConnection validates the connection settings.
func (c *nodeCheck) notifyConnection(at keyPath) {
	const remedy = "see docs/reference/connections.md"
	n := c.node.Notify // a copy, so that the references stay
	if n.CAFile != "" && !filepath.IsAbs(n.CAFile) {
		c.errorf(at.with("ca_file"), "use an absolute path", "is a relative path")
	}
	unresolved := map[string]bool{}
	for key, value := range n.lateReferences() {
		if key == "client_certificate" && !strings.Contains(*value, "${") {
			continue // not a secret
		}
		if text, ok := c.secret(at.with(key), sdk.Secret(*value), true); ok {
			*value = text
		} else {
			unresolved[key] = *value != ""
		}
	}
	settings := n.connection(true)
	for _, err := range append(settings.Client.Problems(), settings.Tokens.Problems()...) {
		if p, ok := errors.AsType[*sdk.PropertyError](err); ok && !unresolved[p.Property] {
			c.errorf(at.with(strings.Split(p.Property, ".")...), remedy, "%s", p.Problem)
		}
	}
	if n.ServerName != "" && n.SMTP != "" && n.URL != "" {
		c.errorf(at.with("server_name"), "use the names from the certificates in smtp and url", "cannot apply to both smtp and url")
	}
	if n.TokenURL != "" && !n.mailsWithToken() && (n.URL == "" || n.Authorization != "") {
		c.errorf(at.with("token_url"), "for email, set user without password; for the webhook, set url without authorization", "has no effect")
	}
}
