package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
)

// isServerReply reports whether err is a server response that leaves the connection usable.
func isServerReply(err error) bool {
	var e *imap.Error
	return errors.As(err, &e) && e.Type != imap.StatusResponseTypeBye
}

// hasCode reports whether err is a server response with one of these codes (RFC 5530).
func hasCode(err error, codes ...imap.ResponseCode) bool {
	var e *imap.Error
	return errors.As(err, &e) && slices.Contains(codes, imap.ResponseCode(strings.ToUpper(string(e.Code))))
}

func isOverload(err error) bool {
	var e *imap.Error
	return errors.As(err, &e) && (mail.IsOverload(e.Text) || hasCode(e, "THROTTLED", imap.ResponseCodeLimit, imap.ResponseCodeOverQuota))
}

// isLostLogin reports whether the server keeps the connection open but will serve only a new one.
func isLostLogin(err error) bool {
	var e *imap.Error
	return errors.As(err, &e) && (mail.IsLostLogin(e.Text) || hasCode(e, imap.ResponseCodeAuthenticationFailed, imap.ResponseCodeExpired))
}

func isTemporary(err error) bool {
	return hasCode(err, imap.ResponseCodeUnavailable, imap.ResponseCodeInUse)
}

// isServerTrouble reports whether a response is about the server or the account, not about an email.
func isServerTrouble(err error) bool { return isTemporary(err) || isOverload(err) || isLostLogin(err) }

// sanitize removes secrets from a server response and truncates it. Other errors are returned
// unchanged. Trouble with the server pauses the endpoint.
func sanitize(p receiveProperties, err error) error {
	var e *imap.Error
	if !errors.As(err, &e) {
		return err
	}
	text := p.Clean(err.Error())
	if isLostLogin(e) {
		text = strings.TrimSuffix(text, ".") + "; if this persists, check the credentials, and that the account may use IMAP and open this mailbox"
	}
	if isServerTrouble(e) {
		return mail.Unavailable(mail.Redacted(err, text))
	}
	return mail.Redacted(err, text)
}

// refusal returns an error that, like a NO response, leaves the connection usable.
func refusal(text string) error { return &imap.Error{Type: imap.StatusResponseTypeNo, Text: text} }
