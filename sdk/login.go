package sdk

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
)

// Account identifies the credentials of a login. Endpoints with equal accounts share one state on a
// node, whatever their hosts.
type Account struct {
	// Server is the server's address.
	Server, User string
	// Secret is the password or key. An account without one never waits.
	Secret Secret
	// Method is optional. It has any other setting for which a server may refuse the login, such as the
	// TLS mode, so that a correction is tried immediately.
	Method string
}

// LogIn calls connect, which dials and logs in, and keeps it from locking the account. ctx must derive
// from a context that the SDK has passed to the adapter.
//
// After connect has returned a [LoginRefused] error, LogIn repeats that error without calling connect
// for 15 seconds, then 2, 15 and 30 minutes, or until an operator asks for a retry. Other errors are
// returned unchanged. Calls for one account run one at a time, unless one has just succeeded.
func LogIn[T any](ctx context.Context, a Account, connect func(context.Context) (T, error)) (T, error) {
	var conn T
	state := logins.Inherited().Account(a.Server, a.User, a.Secret.Reveal(), a.Method)
	err := state.LogIn(ctx, func() (err error) {
		conn, err = connect(ctx)
		return err
	})
	if logins.IsRefused(err) {
		err = ConnectFailed(err)
	}
	return conn, err
}

// LoginRefused is like [ConnectFailed], and tells [LogIn] that the server has rejected the credentials
// or the account. Do not use it for a connection limit, a temporary failure or a lost connection. The
// error's text is stored on the node, and must not contain the secret.
func LoginRefused(err error) error { return ConnectFailed(logins.Refused(err, 1)) }
