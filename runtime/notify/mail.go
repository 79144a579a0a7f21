package notify

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net"
	"strings"
	"time"

	"github.com/emersion/go-smtp"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/maillogin"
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
		if errors.Is(err, net.ErrClosed) && ctx.Err() != nil {
			err = fmt.Errorf("no answer: %w", ctx.Err())
		}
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
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	helloName, session := maillogin.HelloName(conn), conn
	if m.TLS != "none" {
		implicit := m.TLS == "implicit" || m.TLS == "" && port == "465"
		session, err = maillogin.SecureSMTP(ctx, conn, secured, implicit, helloName)
	}
	if errors.Is(err, maillogin.ErrNoStartTLS) {
		return errors.New("the server does not support STARTTLS; set smtp_tls: none to send mail unencrypted")
	}
	if err != nil {
		return err
	}
	c := smtp.NewClient(session)
	if err := c.Hello(helloName); err != nil {
		return fmt.Errorf("EHLO %s: %w", helloName, err)
	}
	if err := m.logIn(c, host, via.token); err != nil {
		return fmt.Errorf("log in as %s: %w", m.User, err)
	}
	return m.transmit(c, r)
}

// logIn authenticates with the token, or else with the password.
func (m *Mail) logIn(c *smtp.Client, host, token string) error {
	isLocal := host == "localhost" || net.ParseIP(host).IsLoopback()
	switch {
	case m.User == "" && token == "":
		return nil
	case m.TLS == "none" && token != "":
		return errors.New("an access token requires TLS; remove smtp_tls: none")
	case m.TLS == "none" && !isLocal:
		return errors.New("a password is not sent over an unencrypted connection; remove smtp_tls: none")
	}
	mechanism, secret := "XOAUTH2", token
	if token == "" { // some servers accept PLAIN without offering it
		mechanism = cmp.Or(maillogin.Mechanism(false, maillogin.OfferedBy(c).Has), "PLAIN")
		secret = m.Password.Reveal()
	}
	client, err := maillogin.SASL(mechanism, m.User, secret)
	if err != nil {
		return err
	}
	if err := c.Auth(client); err != nil {
		return errors.New(credential.Hide(err.Error(), maillogin.Responses(m.User, secret)...))
	}
	return nil
}

// transmit sends the mail over an established session.
func (m *Mail) transmit(c *smtp.Client, r Report) error {
	acceptsUTF8, _ := c.Extension("SMTPUTF8")
	if err := c.Mail(m.From, &smtp.MailOptions{UTF8: acceptsUTF8}); err != nil {
		return err
	}
	var rejected []string
	for _, to := range m.To {
		err := c.Rcpt(to, nil)
		var reply *smtp.SMTPError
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
