// Package mail contains the code shared by the imap, pop3 and smtp adapters.
//
// It provides the server properties and the connection ([Server], [Conn]), and converts an email
// to a message, either whole or as MIME parts, with context properties from its header ([Open]).
// It guarantees that no connection blocks forever, that no password appears in an error, and
// that a malformed email is still delivered, unparsed. The adapters implement the protocols and
// decide what happens to an email after delivery.
package mail

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/maillogin"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Values of the tls property.
const (
	TLSNone     = "none"
	TLSStart    = "starttls"
	TLSImplicit = "implicit"
)

// Connection holds the properties of a connection to a mail server.
type Connection struct {
	Address string       `json:"address" jsonschema:"required,minLength=1" jsonschema_description:"Server address, as host or host:port. The default port is 143 for IMAP, 110 for POP3 and 25 for SMTP, or 993, 995 and 465 with tls: implicit. Authenticated SMTP often uses 587."`
	TLS     string       `json:"tls" jsonschema:"enum=none,enum=required,enum=starttls,enum=implicit,enum=auto,default=auto" jsonschema_description:"Encryption: none, required or starttls (upgrade to TLS before logging in, and never fall back to plain text), or implicit (TLS from the start of the connection). With auto, it is required if a password or token would leave this machine, or if a TLS property is set. SMTP without a login uses STARTTLS if another machine offers it, and accepts any certificate."`
	Timeout sdk.Duration `json:"timeout" jsonschema:"default=30s" jsonschema_description:"How long a connection attempt, reply or transfer may go without progress. An SMTP server gets at least ten minutes to accept a complete email."`
	netconf.Client

	// Prepare sets these.
	dialer     *netconf.Dialer
	prefersTLS bool
}

// Server holds the properties of a server with mailboxes.
type Server struct {
	Connection
	User     string     `json:"user" jsonschema:"required,minLength=1" jsonschema_description:"User name for the server."`
	Password sdk.Secret `json:"password,omitempty" jsonschema_description:"Password for the server. Required unless an access token is used."`
	Tokens
}

// Ports are a protocol's default ports.
type Ports struct{ Plain, Implicit string }

// OneOf returns a validation error unless value is one of the allowed values.
func OneOf(property, value string, allowed ...string) error {
	for _, a := range allowed {
		if value == a {
			return nil
		}
	}
	return sdk.PropertyErrorf(property, "is %q; it must be one of %s", value, strings.Join(allowed, ", "))
}

// Problems returns the errors that the schema cannot express.
func (s Server) Problems() []error {
	return append(s.Connection.Problems(), s.LoginProblems()...)
}

// LoginProblems validates the user, password and token properties.
func (s Server) LoginProblems() []error {
	errs := s.Tokens.Problems()
	if s.User == "" || strings.ContainsFunc(s.User, unicode.IsControl) {
		errs = append(errs, sdk.PropertyErrorf("user", "is empty or contains a control character"))
	}
	if s.Password == "" && !s.UsesToken() {
		errs = append(errs, sdk.PropertyErrorf("password", "is required; use ${secret:NAME}, or set token_file, token_command or token_url"))
	}
	if strings.ContainsAny(s.Password.Reveal(), "\r\n\x00") {
		errs = append(errs, sdk.PropertyErrorf("password", "contains a line break or a NUL; if it comes from a file, check for a trailing newline"))
	}
	if s.Password != "" && s.UsesToken() {
		errs = append(errs, sdk.PropertyErrorf("password", "cannot be combined with an access token; remove one of them"))
	}
	return errs
}

// Problems returns the errors that the schema cannot express.
func (s Connection) Problems() []error {
	errs := append(s.Client.Problems(), OneOf("tls", s.TLS, TLSNone, TLSStart, TLSImplicit, netconf.TLSRequired, netconf.TLSAuto))
	if _, _, err := s.hostPort(Ports{"0", "0"}); err != nil {
		errs = append(errs, sdk.PropertyErrorf("address", "%v; use host or host:port", err))
	}
	if s.Timeout.D() <= 0 {
		errs = append(errs, sdk.PropertyErrorf("timeout", "must be greater than 0s"))
	}
	if s.TLS == TLSNone {
		errs = append(errs, s.ProblemsWithoutTLS()...)
	}
	return errs
}

func (s Connection) hostPort(ports Ports) (host, port string, err error) {
	port = ports.Plain
	if s.TLS == TLSImplicit {
		port = ports.Implicit
	}
	if strings.ContainsAny(s.Address, " \r\n\x00/") {
		return "", "", fmt.Errorf("%q is not a valid address", s.Address)
	}
	host, given, err := net.SplitHostPort(s.Address)
	switch {
	case err == nil:
		port = given
	case strings.HasPrefix(s.Address, "[") && strings.HasSuffix(s.Address, "]"):
		host = s.Address[1 : len(s.Address)-1]
	case net.ParseIP(s.Address) != nil || !strings.Contains(s.Address, ":"):
		host = s.Address
	default:
		return "", "", fmt.Errorf("%q is not a valid address", s.Address)
	}
	if host == "" || port == "" {
		return "", "", fmt.Errorf("%q is missing a host or a port", s.Address)
	}
	return host, port, nil
}

// HostPort returns the address to dial.
func (s Connection) HostPort(ports Ports) (string, error) {
	host, port, err := s.hostPort(ports)
	return net.JoinHostPort(host, port), err
}

// Prepare sets up the dialer for the server and for tokens. Call it when the endpoint opens, before
// the properties are copied. user is empty if there is no login.
func (s *Connection) Prepare(ctx context.Context, user string, tokens *Tokens) (err error) {
	if s.TLS == netconf.TLSAuto {
		host, _, _ := s.hostPort(Ports{"0", "0"}) // validation reports an error
		s.TLS = s.AutoTLS(host, user != "")
		s.prefersTLS = s.TLS == TLSNone && s.AutoTLS(host, true) == netconf.TLSRequired
	}
	if s.TLS == netconf.TLSRequired {
		s.TLS = TLSStart
	}
	s.dialer, err = netconf.Open(ctx, s.Client, s.Timeout.D())
	tokens.UseDialer(s.dialer)
	return err
}

// PrefersTLS reports whether a connection that does not require TLS should use it if the server offers it.
func (s Connection) PrefersTLS() bool { return s.prefersTLS }

// Dial opens a TCP connection, subject to the timeout and ctx. It does not start TLS, but returns
// the configuration for it.
func (s Connection) Dial(ctx context.Context, ports Ports) (*Conn, *tls.Config, error) {
	host, port, err := s.hostPort(ports)
	if err != nil {
		return nil, nil, err
	}
	cfg, err := s.dialer.TLSConfig(host)
	if err != nil {
		return nil, nil, err
	}
	conn, err := s.dialer.DialContext(ctx, "tcp", net.JoinHostPort(host, port))
	if err != nil {
		return nil, nil, err
	}
	return newConn(conn, s.Timeout.D()), cfg, nil
}

// ConnectError wraps an error from a connection step, adds a hint on how to fix it, and marks it
// as [sdk.Disconnected].
func (s Connection) ConnectError(step string, err error) error {
	hint := netconf.Hint(err)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		hint = fmt.Sprintf("; no response from the server within %s", s.Timeout)
	}
	return Unavailable(fmt.Errorf("%s %s: %w%s", step, s.Address, err, hint))
}

// textMax is the maximum length of server text quoted in an error.
const textMax = 300

// Clean prepares server text for use in an error. It returns a single truncated line and redacts
// the password and token, which a server may echo.
func (s Server) Clean(text string) string {
	for _, secret := range []string{s.Password.Reveal(), s.LatestToken()} {
		if secret == "" {
			continue
		}
		text = credential.Hide(text, maillogin.Responses(s.User, secret)...)
	}
	return plaintext.Cut(plaintext.OneLine(text), textMax)
}

// Ended adds the cancellation cause to err if ctx is done.
func Ended(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w (%v)", context.Cause(ctx), err)
	}
	return err
}

// Waited marks an error as [sdk.Busy]. It is for a read or listing that timed out while waiting
// for the connection, which is neither the email's fault nor the server's.
func Waited(err error) error {
	return sdk.Busy(fmt.Errorf("the connection is busy with other emails: %w", err))
}

// TimeFormat is the format of times in a message's context. Times are in UTC.
const TimeFormat = time.RFC3339
