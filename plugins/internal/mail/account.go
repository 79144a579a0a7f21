package mail

import (
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/sdk"
)

// Account identifies the login. A login with a token has no secret and never waits, because a refused
// token is replaced.
func (s Server) Account(ports Ports, auth string) sdk.Account {
	return sdk.Account{Server: s.Address, User: s.User, Secret: s.Password, Method: fmt.Sprintln(ports, auth, s.TLS, s.ClientCertificate)}
}

// MarkRefusal marks a negative reply to a login as a refusal, unless it says that the server is full.
// The caller has ruled out the temporary codes of its protocol.
func MarkRefusal(err error) error {
	if logins.SaysFull(err.Error()) || IsOverload(err.Error()) {
		return err
	}
	return logins.Refused(err, 1)
}

// Redacted returns an error with the cleaned text of err. It remains a refused login if err is one.
func Redacted(err error, text string) error {
	if logins.IsRefused(err) {
		return logins.Refused(errors.New(text), 1)
	}
	return errors.New(text)
}
