package main

import (
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/internal/lib/neterr"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// refusedText matches the library's error after the server has rejected every method, the server's
// disconnect for that reason (RFC 4253, 11.1), and its demand for a new password (RFC 4252, 8).
var refusedText = regexp.MustCompile(`(?i)unable to authenticate|disconnect, reason 1[45]\b|too many authentication failures|unexpected message type (51|60)\b`)

// rebootText matches the banner of pam_nologin, which refuses correct credentials during a reboot.
var rebootText = regexp.MustCompile(`(?i)system is (booting up|going down)`)

// loginAttempt records what happens during one login.
type loginAttempt struct {
	sawHostKey bool
	passwords  int // how often the password was sent
	// atLimit means that a banner has named a connection limit. An SSH refusal itself has no reason.
	atLimit   bool
	rebooting bool
}

// notePassword counts a password. A banner before the first one is shown to every client, so it does
// not explain why the password is refused.
func (a *loginAttempt) notePassword() {
	if a.passwords == 0 {
		a.atLimit = false
	}
	a.passwords++
}

func (a *loginAttempt) noteBanner(text string) error {
	a.atLimit = a.atLimit || connectionLimitText.MatchString(text)
	a.rebooting = a.rebooting || rebootText.MatchString(text)
	return nil
}

// markRefusal marks a login's error if the server is full or has rejected the credentials.
func (e *endpoint) markRefusal(err error, a loginAttempt) error {
	atLimit := a.atLimit || connectionLimitText.MatchString(err.Error())
	hungUp := errors.Is(err, io.EOF) || errors.Is(err, neterr.ErrReset)
	switch {
	case atLimit:
		return serverFullError{err}
	case a.rebooting:
		return fmt.Errorf("%w; the server is starting or shutting down", err)
	case hungUp && !a.sawHostKey:
		return serverFullError{fmt.Errorf("%w; the server closed the connection before the login: check its connection limit and IP allowlist", err)}
	case refusedText.MatchString(err.Error()):
		return logins.Refused(e.hidePassword(err), a.passwords)
	}
	return err
}

// serverFullError reports that the server is probably not accepting more clients.
type serverFullError struct{ error }

func (f serverFullError) Unwrap() []error { return []error{f.error, files.ErrTooManyClients} }

func (e *endpoint) hidePassword(err error) error {
	if hidden := credential.Hide(err.Error(), e.props.Password.Reveal()); hidden != err.Error() {
		return errors.New(hidden)
	}
	return err
}
