package config

import (
	"errors"
	"net"
	"net/mail"
	"net/url"
	"strconv"

	"github.com/fairlead-io/fairlead/runtime/notify"
	"github.com/fairlead-io/fairlead/sdk"
)

// notify validates the notify section and resolves its secrets.
func (c *nodeCheck) notify() {
	n, at := &c.node.Notify, keyPath{"notify"}
	if text, ok := c.secret(at.with("password"), n.Password, true); ok {
		n.Password = sdk.Secret(text)
	}
	if text, ok := c.secret(at.with("authorization"), n.Authorization, true); ok {
		n.Authorization = sdk.Secret(text)
	}
	c.webhook(at)
	c.refuseCleartext(at.with("url"), n.Webhook().CleartextProblem())
	c.notifyConnection(at)
	if err := notify.CheckTemplate(n.Template); err != nil {
		c.errorf(at.with("template"), "see https://pkg.go.dev/text/template", "is invalid: %v", err)
	}
	if n.SMTP == "" {
		if len(n.To) > 0 || n.From != "" {
			c.errorf(at, "set smtp: host:port", "has email addresses but no mail server")
		}
		return
	}
	if _, port, err := net.SplitHostPort(n.SMTP); err != nil || port == "" {
		c.errorf(at.with("smtp"), "use a form such as smtp.example:587", "%s is not host:port", quoted(n.SMTP))
	}
	if len(n.To) == 0 && n.URL == "" { // with a webhook, the mail server may be only for applications
		c.errorf(at, "set to: [address] or url, because applications do not get the alerts of nodes", "has no recipients")
	}
	for i, address := range n.To {
		c.mailAddress(at.with("to", strconv.Itoa(i)), address)
	}
	c.mailAddress(at.with("from"), n.From)
}

func (d *document) mailAddress(p keyPath, address string) {
	if a, err := mail.ParseAddress(address); err != nil || a.Address != address {
		d.errorf(p, "use a form such as edi@example.com", "%s is not an email address", quoted(address))
	}
}

// webhook resolves the URL, which is a secret because it may contain a token.
func (c *nodeCheck) webhook(at keyPath) {
	n := &c.node.Notify
	refs, _ := references(n.URL.Reveal())
	if len(refs) > 0 {
		text, ok := c.secret(at.with("url"), n.URL, true)
		if !ok {
			return
		}
		n.URL = sdk.Secret(text)
	}
	if n.URL != "" {
		c.webhookURL(at.with("url"), n.URL.Reveal())
	}
}

func (d *document) webhookURL(p keyPath, text string) {
	u, err := url.Parse(text)
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	if !isHTTP || u.Host == "" {
		d.errorf(p, "use a form such as https://host/path", "is not an HTTP or HTTPS URL")
	}
}

// refuseCleartext reports the result of a CleartextProblem method, whose text includes the remedy.
func (d *document) refuseCleartext(p keyPath, err error) {
	if problem, ok := errors.AsType[*sdk.PropertyError](err); ok {
		d.errorf(p, "", "%s", problem.Problem)
	}
}
