package main

import (
	"context"
	"errors"
	"fmt"
	"net/textproto"
	"strings"

	ftpclient "github.com/jlaffaye/ftp"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// replyCode returns the reply code in err, or 0 if it has none.
func replyCode(err error) int {
	var reply *textproto.Error
	if errors.As(err, &reply) {
		return reply.Code
	}
	return 0
}

// isMissing reports whether err is the reply for a missing file. Servers also send it when they
// deny access.
func isMissing(err error) bool {
	return replyCode(err) == ftpclient.StatusFileUnavailable && outage(err) == nil
}

// isFileRefusal is like isMissing, but also accepts the temporary form of that reply.
func isFileRefusal(err error) bool {
	return isMissing(err) || isBusyOrMissing(err)
}

// isBusyOrMissing reports whether err is the reply for a busy file, which rclone also sends for a
// missing one.
func isBusyOrMissing(err error) bool {
	return replyCode(err) == ftpclient.StatusFileActionIgnored && outage(err) == nil
}

// isUnknownCommand reports whether the server does not know the command.
func isUnknownCommand(err error) bool {
	switch replyCode(err) {
	case ftpclient.StatusBadCommand, ftpclient.StatusBadArguments,
		ftpclient.StatusNotImplemented, ftpclient.StatusNotImplementedParameter:
		return true
	}
	return false
}

// isRefusal reports whether err consists only of 4xx and 5xx replies. These prove that the
// command was not executed and that the control connection is still in sync. An unexpected reply
// with any other code proves nothing, and neither does one that ends the session.
func isRefusal(err error) bool {
	var found *replyError
	if errors.As(err, &found) || errors.Is(err, ftpclient.ErrInvalidCommand) {
		return true
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			if !isRefusal(e) {
				return false
			}
		}
		return len(joined.Unwrap()) > 0
	}
	reply, ok := err.(*textproto.Error) //nolint:errorlint // joined errors are unwrapped individually here
	if !ok {
		if inner := errors.Unwrap(err); inner != nil {
			return isRefusal(inner)
		}
		return false
	}
	return reply.Code >= 400 && reply.Code < 600 && !endsSession(reply)
}

// replyError is the adapter's own error about the content of a reply. The connection is still in
// sync.
type replyError struct{ err error }

func (f *replyError) Error() string { return f.err.Error() }
func (f *replyError) Unwrap() error { return f.err }

func replyErrorf(format string, args ...any) error {
	return &replyError{fmt.Errorf(format, args...)}
}

// serverFullError reports that the server is not accepting more clients.
type serverFullError struct{ error }

func (f *serverFullError) Unwrap() error { return f.error }

// Is implements the interface of [errors.Is].
func (f *serverFullError) Is(target error) bool { return target == files.ErrTooManyClients }

// anonymous is the user if none is set.
const anonymous = "anonymous"

// isServerFull reports whether a connection was refused because of a client limit. RFC 959 has no
// code for this. Servers use 421 or 530, and use both for a locked account too.
func isServerFull(step string, code int, text string) bool {
	if code == 0 {
		return false
	}
	lockedOut := step == stepLogin && logins.BlamesAccount(text)
	unavailable := code == ftpclient.StatusNotAvailable && !lockedOut
	return unavailable || logins.SaysFull(text)
}

// connectError explains why connecting failed, and adds the remedy.
func (e *endpoint) connectError(step string, err error) error {
	text := err.Error()
	code := replyCode(err)
	// A server may echo the refused command, including the password.
	if hidden := redact(text, e.props.secrets()); hidden != text {
		err = errors.New(hidden)
	}
	hint := netconf.Hint(err)
	denied := code >= ftpclient.StatusBadCommand || code == ftpclient.StatusNotAvailable || code == ftpclient.StatusInvalidCredentials
	switch {
	case strings.Contains(text, "remote error: tls:"):
		hint = e.refusedTLS(text)
	case isServerFull(step, code, text):
		err = &serverFullError{err}
		hint = "; the server is not accepting more clients; if this host opens too many connections, set connection_limit on all endpoints that use the server, or lower connections"
	case denied && step == stepLogin:
		err = sdk.LoginRefused(err)
		if hint = "; check user and password"; e.props.User == anonymous {
			hint = "; the login was anonymous: set user and password"
		}
	}
	return sdk.Disconnected(fmt.Errorf("%s %s: %w%s", step, e.addr, err, hint))
}

// refusedTLS returns the remedy for a handshake that the server aborted. Before TLS 1.3, servers
// often do not indicate that they require a client certificate.
func (e *endpoint) refusedTLS(alert string) string {
	own := e.props.ClientCertificate != ""
	switch aboutIt := strings.Contains(alert, "certificate"); {
	case own && aboutIt:
		return "; the server does not accept client_certificate: check its issuer and whether it has expired"
	case aboutIt:
		return "; the server requires a client certificate: set client_certificate and client_key"
	case own:
		return "; the server aborted the handshake: it may not accept client_certificate, or may require a different TLS version (see tls13)"
	}
	return "; the server aborted the handshake: it may require a client certificate (set client_certificate and client_key) or a different TLS version (see tls13)"
}

// withCause wraps err in the context's cancellation cause, if there is one.
func withCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return fmt.Errorf("%w (%v)", cause, err)
	}
	return err
}

// errorMax limits the length of an error message, because replies can be very long.
const errorMax = 2 << 10

// at adds the server's address to an error.
func (e *endpoint) at(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w (server %s)", truncateError(err), e.addr)
}

// truncateError shortens an error's message for logs. The original is still available through
// errors.As.
func truncateError(err error) error {
	if err == nil || len(err.Error()) <= errorMax {
		return err
	}
	return &truncatedError{err}
}

type truncatedError struct{ err error }

func (b *truncatedError) Error() string { return plaintext.Shorten(b.err.Error(), errorMax) }
func (b *truncatedError) Unwrap() error { return b.err }
