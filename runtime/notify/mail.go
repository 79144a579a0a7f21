package notify

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/smtp"
	"net/textproto"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Mail sends reports by SMTP.
type Mail struct {
	Server string // host:port
	// TLS is starttls, implicit or none. If it is empty, the port determines the mode.
	TLS      string
	From     string
	To       []string
	User     string
	Password sdk.Secret
	// Connection may be nil.
	Connection *Connection
	// Roots, if not nil, replaces the TLS settings of Connection.
	Roots *tls.Config
}

// ErrPartial means that the server permanently rejected some recipients and accepted the mail for
// the others, so a retry would only send duplicates.
var ErrPartial = errors.New("the other recipients got the email")

// Send returns nil when the server has accepted the mail for all recipients.
func (m *Mail) Send(ctx context.Context, r Report) error {
	if err := m.send(ctx, r); err != nil {
		return fmt.Errorf("notify %s: %w%s", m.Server, err, netconf.Hint(err))
	}
	return nil
}

func (m *Mail) send(ctx context.Context, r Report) error {
	host, port, err := net.SplitHostPort(m.Server)
	if err != nil {
		return err
	}
	via, err := m.Connection.open(ctx, host)
	if err != nil {
		return err
	}
	secured := via.tls
	if m.Roots != nil {
		secured = m.Roots.Clone()
		secured.ServerName = host
	}
	conn, err := via.dialer.DialContext(ctx, "tcp", m.Server)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if end, ok := ctx.Deadline(); ok {
		_ = conn.SetDeadline(end)
	}
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	implicit := m.TLS == "implicit" || m.TLS == "" && port == "465"
	if implicit {
		conn = tls.Client(conn, secured)
	}
	c, err := smtp.NewClient(conn, host)
	if err != nil {
		return err
	}
	if !implicit && m.TLS != "none" {
		if ok, _ := c.Extension("STARTTLS"); !ok {
			return errors.New("the server does not support STARTTLS; set smtp_tls: none to send mail unencrypted")
		}
		if err := c.StartTLS(secured); err != nil {
			return err
		}
	}
	if via.token != "" {
		err = xoauth2{m.User, via.token}.logIn(c)
	} else if m.User != "" {
		err = c.Auth(smtp.PlainAuth("", m.User, m.Password.Reveal(), host))
	}
	if err != nil {
		return fmt.Errorf("log in as %s: %w", m.User, err)
	}
	return m.transmit(c, r)
}

// transmit sends the mail over an established session.
func (m *Mail) transmit(c *smtp.Client, r Report) error {
	if err := c.Mail(m.From); err != nil {
		return err
	}
	var rejected []string
	for _, to := range m.To {
		err := c.Rcpt(to)
		var reply *textproto.Error
		if errors.As(err, &reply) && reply.Code/100 == 5 {
			rejected = append(rejected, fmt.Sprintf("to %s: %v", to, err))
		} else if err != nil {
			return fmt.Errorf("to %s: %w", to, err)
		}
	}
	reasons := strings.Join(rejected, "; ")
	if len(rejected) > 0 && len(rejected) == len(m.To) {
		return errors.New(reasons)
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write(m.compose(r, time.Now())); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	_ = c.Quit() // the server has already accepted the mail
	if len(rejected) > 0 {
		return fmt.Errorf("%s; %w", reasons, ErrPartial)
	}
	return nil
}

// compose builds the mail. The subject may contain untrusted text, so it is encoded.
func (m *Mail) compose(r Report, now time.Time) []byte {
	var b bytes.Buffer
	_, domain, _ := strings.Cut(m.From, "@")
	for _, header := range [][2]string{
		{"From", m.From}, {"To", strings.Join(m.To, ", ")}, {"Subject", mime.QEncoding.Encode("utf-8", r.Subject())},
		{"Date", now.Format(time.RFC1123Z)}, {"Message-ID", "<" + r.ID() + "@" + domain + ">"},
		{"Auto-Submitted", "auto-generated"}, {"MIME-Version", "1.0"},
		{"Content-Type", "text/plain; charset=utf-8"}, {"Content-Transfer-Encoding", "quoted-printable"},
	} {
		fmt.Fprintf(&b, "%s: %s\r\n", header[0], header[1])
	}
	b.WriteString("\r\n")
	w := quotedprintable.NewWriter(&b)
	_, _ = w.Write([]byte(strings.ReplaceAll(r.Text, "\n", "\r\n"))) // writes to memory
	_ = w.Close()
	return b.Bytes()
}
