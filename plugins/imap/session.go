package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"mime"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"
	"github.com/emersion/go-message/charset"
	"github.com/emersion/go-sasl"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// session is an authenticated connection with a mailbox selected. One goroutine uses it at a
// time, inside during or between bind and its release. The timeout applies only then, since an
// idle server is expected to be silent. The client library has no timeouts of its own.
type session struct {
	conn    *mail.Conn
	client  *imapclient.Client
	mailbox string // currently selected
	// validity is the mailbox's UIDVALIDITY, without which UIDs are meaningless.
	validity uint32
	// uidExpunge is true if the server supports UID EXPUNGE (RFC 4315).
	uidExpunge bool
	// moves is true if the server supports MOVE (RFC 6851).
	moves bool
	// keywords is true if the selected mailbox accepts new keywords.
	keywords  bool
	onNewMail func() // called when the server reports new emails
	// transcript records the server's responses on demand.
	transcript transcript

	mu sync.Mutex
	// contentCh receives content that the client library cannot match to a command. It is nil if
	// no fetch is waiting.
	contentCh chan<- response
}

// connect logs in and selects the mailbox. Its errors are marked as
// [sdk.Disconnected].
func connect(ctx context.Context, p receiveProperties, onNewMail func()) (*session, error) {
	return sdk.LogIn(ctx, p.Account(ports, p.Auth), func(ctx context.Context) (*session, error) {
		return openSession(ctx, p, onNewMail)
	})
}

func openSession(ctx context.Context, p receiveProperties, onNewMail func()) (*session, error) {
	conn, cfg, err := p.Dial(ctx, ports)
	if err != nil {
		return nil, p.ConnectError("connect to", mail.Ended(ctx, err))
	}
	se := &session{conn: conn, onNewMail: onNewMail}
	for _, step := range []struct {
		name string
		do   func(context.Context, receiveProperties) error
	}{
		{"connect to", func(ctx context.Context, p receiveProperties) error { return se.greet(ctx, p, cfg) }},
		{"log in to", se.login},
		{"select mailbox " + p.Mailbox + " of", se.selectFirst},
	} {
		if err := se.during(ctx, func() error { return step.do(ctx, p) }); err != nil {
			se.close()
			return nil, p.ConnectError(step.name, sanitize(p, mail.Ended(ctx, err)))
		}
	}
	return se, nil
}

// during runs commands. It closes the connection if ctx is done or the server is silent for
// longer than the timeout.
func (se *session) during(ctx context.Context, do func() error) error {
	release := se.bind(ctx)
	defer release()
	return do()
}

func (se *session) bind(ctx context.Context) (release func()) {
	_ = se.conn.SetIdle(false) // fails only on a closed connection, which the next command reports
	stop := context.AfterFunc(ctx, func() { _ = se.conn.Close() })
	return func() {
		stop()
		_ = se.conn.SetIdle(true)
	}
}

// close closes the connection and waits for the client's read goroutine, which must not be
// blocked on an unread email.
func (se *session) close() {
	_ = se.conn.Close()
	if se.client != nil {
		_ = se.client.Close()
	}
}

func (se *session) greet(ctx context.Context, p receiveProperties, cfg *tls.Config) (err error) {
	opts := &imapclient.Options{
		TLSConfig:   cfg,
		WordDecoder: &mime.WordDecoder{CharsetReader: charset.Reader},
		DebugWriter: &se.transcript,
		UnilateralDataHandler: &imapclient.UnilateralDataHandler{
			Fetch: se.unassigned,
			Mailbox: func(data *imapclient.UnilateralDataMailbox) {
				if data.NumMessages != nil {
					se.onNewMail()
				}
			},
		},
	}
	switch p.TLS {
	case mail.TLSStart:
		// Never fall back to plain text.
		se.client, err = imapclient.NewStartTLS(se.conn, opts)
		if _, refused := errors.AsType[*imap.Error](err); refused {
			return fmt.Errorf("STARTTLS: %w; if the server has no TLS, tls: none allows an unencrypted login", err)
		}
		if err != nil {
			return fmt.Errorf("STARTTLS: %w", err)
		}
	case mail.TLSImplicit:
		t := tls.Client(se.conn, cfg)
		if err := t.HandshakeContext(ctx); err != nil {
			return err
		}
		se.client = imapclient.New(t, opts)
	default:
		se.client = imapclient.New(net.Conn(se.conn), opts)
	}
	return se.client.WaitGreeting()
}

// authUser selects the LOGIN command, the only way into a shared mailbox on Exchange Server.
const authUser = "user"

func (se *session) login(ctx context.Context, p receiveProperties) error {
	if se.client.State() == imap.ConnStateAuthenticated {
		return nil // PREAUTH
	}
	caps := se.client.Caps()
	mechanism := p.Mechanism(p.Auth, func(name string) bool {
		return caps.Has(imap.AuthCap(name)) && name != "LOGIN" // equivalent to the LOGIN command
	})
	var err error
	switch {
	case caps == nil:
		return errors.New("the server did not report its capabilities")
	case mechanism != "" && p.Auth != authUser:
		var client sasl.Client
		if client, err = p.SASL(ctx, mechanism); err != nil {
			return err
		}
		err = se.client.Authenticate(nonEmptySASL{client})
	case caps.Has(imap.CapLoginDisabled):
		return errors.New("the server does not accept passwords without TLS; set tls")
	default:
		err = se.client.Login(p.User, p.Password.Reveal()).Wait()
	}
	if isServerReply(err) && !isTemporary(err) && !isOverload(err) && !hasCode(err, imap.ResponseCodeServerBug) {
		p.TokenRefused()
		settings := "user and password"
		if strings.Contains(p.User, `\`) && p.Auth != authUser {
			settings += "; for a shared mailbox on Exchange Server, set auth: user"
		}
		return p.LoginError(mail.MarkRefusal(err), settings)
	}
	if err != nil {
		return err
	}
	// The library reports the login before it forgets the earlier capabilities, which often lack MOVE.
	// It has forgotten them by the next response, even if that is a refusal.
	if err := se.client.Noop().Wait(); !isServerReply(err) {
		return err
	}
	return nil
}

// nonEmptySASL replaces the empty response with which XOAUTH2 confirms a rejection. The library would
// send it as "=", and the server would report invalid base64 instead of the rejected token.
type nonEmptySASL struct{ sasl.Client }

// Next implements [sasl.Client].
func (c nonEmptySASL) Next(challenge []byte) ([]byte, error) {
	response, err := c.Client.Next(challenge)
	if len(response) == 0 {
		response = []byte{1} // as in OAUTHBEARER
	}
	return response, err
}

// selectFirst selects the first mailbox. Some servers refuse that until the client has sent ID
// (RFC 2971). ID is not sent otherwise, because the client library cannot parse every valid reply.
func (se *session) selectFirst(_ context.Context, p receiveProperties) error {
	err := se.open(p, p.Mailbox)
	if !isServerReply(err) || isServerTrouble(err) || !se.client.Caps().Has(imap.CapID) {
		return err
	}
	if _, idErr := se.client.ID(&imap.IDData{Name: "Fairlead", Version: version}).Wait(); idErr != nil {
		return err
	}
	return se.open(p, p.Mailbox)
}

// open selects a mailbox unless it is already selected. With after_delivery: keep, it opens the
// mailbox read-only.
func (se *session) open(p receiveProperties, mailbox string) error {
	if se.mailbox == mailbox {
		return nil
	}
	se.mailbox = ""
	caps := se.client.Caps() // before SELECT, because the library may still be requesting them
	se.uidExpunge = caps.Has(imap.CapUIDPlus) || caps.Has(imap.CapIMAP4rev2)
	se.moves = caps.Has(imap.CapMove)
	var data *imap.SelectData
	answers, err := se.transcript.during(func() (err error) {
		data, err = se.client.Select(mailbox, &imap.SelectOptions{ReadOnly: p.AfterDelivery == afterKeep}).Wait()
		return err
	})
	if err != nil {
		return err
	}
	if data.UIDValidity == 0 {
		return errors.New("the mailbox has no UIDVALIDITY, so its emails cannot be identified")
	}
	allowed := parseAccess(answers)
	if err := allowed.check(p); err != nil {
		return err
	}
	se.keywords = slices.Contains(allowed.permanent, imap.FlagWildcard)
	if p.AfterDelivery == afterDelete || p.AfterDelivery == afterMove {
		if err := se.finishRemovals(); err != nil {
			return fmt.Errorf("delete previously delivered emails: %w", err)
		}
	}
	se.mailbox, se.validity = mailbox, data.UIDValidity
	return nil
}

// hasFlag compares flags case-insensitively, as IMAP does.
func hasFlag(flags []imap.Flag, wanted imap.Flag) bool {
	return slices.ContainsFunc(flags, func(f imap.Flag) bool { return strings.EqualFold(string(f), string(wanted)) })
}
