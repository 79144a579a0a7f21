package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/emersion/go-smtp"

	"github.com/fairlead-io/fairlead/internal/lib/maillogin"
	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// acceptTime is how long the server may take to accept a fully transmitted email, for example to
// scan it for viruses. RFC 5321 (4.5.3.2.6) recommends ten minutes. Giving up earlier risks a
// duplicate.
const acceptTime = 10 * time.Minute

// session is an authenticated connection. One goroutine uses it at a time.
type session struct {
	server mail.Server
	conn   *mail.Conn
	client *smtp.Client
	expiry *time.Timer // runs while the session is idle

	// begun is true if any content of the latest email was sent. broken is true if the
	// connection is unusable.
	begun, broken bool
}

// connect logs in. Errors are marked as [sdk.Disconnected].
func connect(ctx context.Context, p sendProperties) (*session, error) {
	return sdk.LogIn(ctx, p.server().Account(ports, p.Auth), func(ctx context.Context) (*session, error) {
		return openSession(ctx, p)
	})
}

func openSession(ctx context.Context, p sendProperties) (*session, error) {
	server := p.server()
	conn, cfg, err := p.Dial(ctx, ports)
	if err != nil {
		return nil, p.ConnectError("connect to", mail.Ended(ctx, err))
	}
	se := &session{server: server, conn: conn}
	defer se.bind(ctx)()
	for _, step := range []struct {
		name string
		do   func(context.Context, sendProperties, *tls.Config) error
	}{{"TLS handshake with", se.encrypt}, {"send EHLO to", se.greet}, {"log in to", se.login}} {
		if err := step.do(ctx, p, cfg); err != nil {
			_ = conn.Close()
			var reply *smtp.SMTPError
			if errors.As(err, &reply) {
				err = mail.Redacted(err, server.Clean(strings.Replace(err.Error(), reply.Error(), fmt.Sprintf("server replied %d %s", reply.Code, reply.Message), 1)))
			}
			err = p.ConnectError(step.name, mail.Ended(ctx, err))
			if reply != nil && isSendingLimit(reply) || mail.IsOverload(err.Error()) {
				err = sdk.Throttled(err, sdk.RetryAfter(err))
			}
			return nil, err
		}
	}
	return se, nil
}

// bind closes the connection if ctx is done before release is called.
func (se *session) bind(ctx context.Context) (release func()) {
	stop := context.AfterFunc(ctx, func() { _ = se.conn.Close() })
	return func() { stop() }
}

func (se *session) encrypt(ctx context.Context, p sendProperties, cfg *tls.Config) error {
	if p.PrefersTLS() {
		conn, err := maillogin.TrySTARTTLS(ctx, se.conn, cfg.ServerName, se.helloName(p))
		if err != nil {
			return fmt.Errorf("%w; if the server's TLS is faulty, tls: none sends emails unencrypted", err)
		}
		se.client = smtp.NewClient(conn)
		return nil
	}
	if p.TLS == mail.TLSNone {
		se.client = smtp.NewClient(se.conn)
		return nil
	}
	conn, err := maillogin.SecureSMTP(ctx, se.conn, cfg, p.TLS != mail.TLSStart, se.helloName(p))
	if errors.Is(err, maillogin.ErrNoStartTLS) {
		return fmt.Errorf("%w; check address and tls; if the server has no TLS, tls: none allows an unencrypted login", err)
	}
	if err == nil {
		se.client = smtp.NewClient(conn)
	}
	return err
}

func (se *session) greet(_ context.Context, p sendProperties, _ *tls.Config) error {
	return se.client.Hello(se.helloName(p))
}

func (se *session) helloName(p sendProperties) string {
	return cmp.Or(p.HelloName, maillogin.HelloName(se.conn))
}

func (se *session) login(ctx context.Context, p sendProperties, _ *tls.Config) error {
	if p.User == "" {
		return nil
	}
	mechanism := se.server.Mechanism(p.Auth, maillogin.OfferedBy(se.client).Has)
	if mechanism == "" {
		return errors.New("the server offers no supported authentication method; set tls, or remove user")
	}
	client, err := se.server.SASL(ctx, mechanism)
	if err != nil {
		return err
	}
	if err := se.client.Auth(client); err != nil {
		reply, ok := errors.AsType[*smtp.SMTPError](err)
		if !ok || isSendingLimit(reply) {
			return err
		}
		if reply.Code/100 == 5 { // 454 is a temporary failure (RFC 4954, 6)
			err = mail.MarkRefusal(err)
		}
		p.TokenRefused()
		return se.server.LoginError(err, "user, password and auth")
	}
	return nil
}

// limit returns the server's maximum email size, or 0 if not announced.
func (se *session) limit() int64 {
	_, text := se.client.Extension("SIZE")
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// send sends one email.
func (se *session) send(l *email) error {
	se.begun = false
	if err := se.address(l); err != nil {
		return err
	}
	data, err := se.client.Data()
	if err != nil {
		err = se.failed("DATA", err)
		se.reset()
		return err
	}
	se.begun = true
	if err := l.write(data); err != nil {
		se.broken = true // closing the connection before the final dot discards the email
		return sdk.Disconnected(fmt.Errorf("send email: %w", err))
	}
	se.conn.SetTimeout(max(acceptTime, se.server.Timeout.D()))
	defer se.conn.SetTimeout(se.server.Timeout.D())
	accepted, err := data.CloseWithResponse()
	if err != nil {
		if reply := (*smtp.SMTPError)(nil); !errors.As(err, &reply) {
			se.broken = true
			return sdk.Unanswered(fmt.Errorf("the email was transmitted, but the server did not confirm it: %w", err))
		}
		return se.failed("send email", err)
	}
	// The library accepts only 250, and returns the text after it.
	l.m.ReportAnswer("smtp://"+l.props.Address+", to "+strings.Join(l.to, ", "), "250 "+se.server.Clean(accepted.StatusText))
	return nil
}

// failed classifies an error that proves the email was not delivered.
func (se *session) failed(step string, err error) error {
	if !isServerReply(err) {
		se.broken = true
	}
	if reply := (*smtp.SMTPError)(nil); !errors.As(err, &reply) {
		return sdk.Disconnected(fmt.Errorf("%s: %w", step, err))
	}
	return replyError(se.server, step, err)
}

// refused is like failed, for MAIL and RCPT. Many servers answer them with a permanent code if the
// client has not logged in, although no email is at fault.
//
// An address that varies by message must not stop the port, unless the port has no login.
func (se *session) refused(p sendProperties, step string, varies bool, err error) error {
	var reply *smtp.SMTPError
	if !errors.As(err, &reply) {
		return se.failed(step, err)
	}
	if varies && isServerReply(err) && reply.EnhancedCode == (smtp.EnhancedCode{4, 3, 0}) && !isSendingLimit(reply) {
		return sdk.Busy(replyError(se.server, step, err)) // Postfix could not look up this address
	}
	anonymous := p.User == ""
	login := needsLogin(reply) && (!varies || anonymous)
	relay := deniesRelay(reply) && (!varies || anonymous && maillogin.OfferedBy(se.client) != "")
	if !login && !relay {
		return se.failed(step, err)
	}
	se.broken = true // the login may have expired
	return sdk.Disconnected(fmt.Errorf("%w; check user, password and tls, or allow this node to relay", replyError(se.server, step, err)))
}

// address sends MAIL and RCPT. It fails unless all recipients are accepted, because a retry
// would send duplicates to the accepted ones.
func (se *session) address(l *email) error {
	opts := &smtp.MailOptions{Size: l.size()}
	if !isASCII(l.from + strings.Join(l.to, "")) {
		if ok, _ := se.client.Extension("SMTPUTF8"); !ok {
			return sdk.Permanent(errors.New("the server does not support non-ASCII addresses (SMTPUTF8)"))
		}
		opts.UTF8 = true
	}
	if err := se.client.Mail(l.from, opts); err != nil {
		return se.refused(l.props, "sender "+l.from, l.props.From.Varies(), err)
	}
	var errs []error
	for _, to := range l.to {
		if err := se.client.Rcpt(to, nil); err != nil {
			errs = append(errs, se.refused(l.props, "recipient "+to, l.props.recipientsVary(), err))
			if se.broken {
				break
			}
		}
	}
	if len(errs) == 0 {
		return nil
	}
	se.reset()
	return mostSevere(errs)
}

// reset resets the session after the server has rejected an email before its content was sent.
// Otherwise the server would answer the next email with "nested MAIL command".
func (se *session) reset() {
	if !se.broken && se.client.Reset() != nil {
		se.broken = true
	}
}

// mostSevere joins errors and classifies the result by the most severe one.
func mostSevere(errs []error) error {
	all := errors.Join(errs...)
	throttled := func(err error) error { return sdk.Throttled(err, 0) }
	for _, kind := range []struct {
		is   func(error) bool
		mark func(error) error
	}{{sdk.IsPermanent, sdk.Permanent}, {sdk.IsThrottled, throttled}, {sdk.IsDisconnected, sdk.Disconnected}, {sdk.IsBusy, sdk.Busy}} {
		for _, err := range errs {
			if kind.is(err) {
				return kind.mark(errors.New(all.Error()))
			}
		}
	}
	return all
}

// isServerReply reports whether err is a server response that leaves the connection usable.
func isServerReply(err error) bool {
	var reply *smtp.SMTPError
	return errors.As(err, &reply) && reply.Code != 421 && reply.Code != 503
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= 0x80 {
			return false
		}
	}
	return true
}

// quit ends the session on a best-effort basis.
func (se *session) quit(ctx context.Context) {
	defer se.bind(ctx)()
	_ = se.client.Quit()
	_ = se.conn.Close()
}
