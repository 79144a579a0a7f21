package logins

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/filelock"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// waits has the wait after each failed login, and allows three in 15 minutes. The first are short,
// because a server may refuse a correct password while it is full or its directory service restarts.
var waits = []time.Duration{15 * time.Second, 2 * time.Minute, 15 * time.Minute, 30 * time.Minute}

const (
	// trustedFor is how long logins may run concurrently after one has succeeded.
	trustedFor = time.Second
	// turnMax limits the wait for another login, which may hang. Dovecot delays a refusal by up to 15 s.
	turnMax = 20 * time.Second
	// turnCheck is the longest interval between tries for the lock.
	turnCheck = 16 * time.Millisecond
	// wantedFor is how long a request for a session lasts. It covers the backoff of the refused endpoint.
	wantedFor = time.Minute
	// causeMax limits the stored text of a refusal, in bytes.
	causeMax = 1000
)

// Account has the state of one set of credentials. The zero value never waits.
type Account struct {
	store Store
	path  string
}

// Account returns the state for these credentials. A changed secret has a state of its own, so it is
// tried immediately, and an endpoint with an outdated secret does not hold up the others.
func (s Store) Account(server, user, secret, method string) Account {
	if s.dir == "" || secret == "" {
		return Account{}
	}
	return Account{store: s, path: s.path(strings.ToLower(server), user, secret, method)}
}

// LogIn calls login, unless the account is waiting after a refusal.
func (a Account) LogIn(ctx context.Context, login func() error) error {
	if a.path == "" {
		return login()
	}
	defer a.awaitTurn(ctx)()
	if err := a.Paused(ctx); err != nil {
		return err
	}
	return a.Record(ctx, login())
}

// Paused returns the last refusal while the account is waiting. With [Account.Record], it serves a
// library that logs in on its own.
func (a Account) Paused(ctx context.Context) error {
	caller := endpointOf(ctx)
	if last := read(a.path); a.mustWait(last, caller) {
		return last.explain(Refused(errors.New(last.Cause), 1), caller)
	}
	return nil
}

// Record stores the result of a login and returns it, with the end of the wait if it is a refusal.
func (a Account) Record(ctx context.Context, err error) error {
	if a.path == "" {
		return err
	}
	now := time.Now()
	if err == nil {
		_ = record{At: now.UnixMilli()}.write(a.path) // the connection is usable either way
		return nil
	}
	refused, ok := errors.AsType[*refusal](err)
	if !ok {
		return err
	}
	caller := endpointOf(ctx)
	r := read(a.path)
	if a.mustWait(r, caller) {
		// This login overlapped the one that began the wait, so it does not show that the fault lasts.
		return r.explain(err, caller)
	}
	r.At = now.UnixMilli()
	cost := min(refused.failures, 2) // a first refusal never gets the longest wait
	r.Failures += cost
	// The next login may fail as often as this one, so it waits as long as its last failure would.
	step := min(r.Failures+cost-1, len(waits))
	r.Until = now.Add(waits[step-1]).UnixMilli()
	r.Cause = fmt.Sprintf("%.*s", causeMax, err)
	if failed := r.write(a.path); failed != nil {
		return fmt.Errorf("%w; cannot pause logins, so the server may lock the account: %v", err, failed)
	}
	return r.explain(err, caller)
}

// awaitTurn makes logins run one at a time until one succeeds. Otherwise a pool could lock the
// account before the first refusal arrives.
func (a Account) awaitTurn(ctx context.Context) (end func()) {
	_ = os.Mkdir(a.store.dir, 0o700) // it is missing if the node started on a full disk
	lock, err := os.OpenFile(a.path+".lock", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return func() {}
	}
	limit := turnMax
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)/2) // leave time for the login itself
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for tries := 0; !read(a.path).isTrusted(); tries++ {
		held := errors.Is(filelock.Try(lock), filelock.ErrHeld)
		if !held || !pause.For(ctx, pause.Doubling(time.Millisecond, turnCheck, tries)) {
			break
		}
	}
	return func() { _ = lock.Close() }
}

func (a Account) mustWait(last record, caller endpoint) bool {
	now := time.Now().UnixMilli()
	clockWasSetBack := now < last.At
	if now >= last.Until || clockWasSetBack {
		return false
	}
	return read(a.store.path("retry", caller.name)).At <= last.At
}

// LoggedOut shortens the wait to lag, once. Some servers refuse a second session just as they refuse
// a wrong password, so the login may work now that the first session has ended.
func (a Account) LoggedOut(lag time.Duration) {
	r := read(a.path)
	if r.Failures == 0 || r.Shortened {
		return
	}
	r.Shortened = true
	r.Until = min(r.Until, time.Now().Add(lag).UnixMilli())
	_ = r.write(a.path) // the full wait then applies
}

// WantSession asks the node's endpoints to close their idle sessions, because the server has left the
// caller without one.
func (a Account) WantSession() {
	if a.path != "" {
		_ = record{At: time.Now().UnixMilli()}.write(a.path + ".wanted") // the next refusal asks again
	}
}

// IsSessionWanted reports whether an endpoint has recently called [Account.WantSession].
func (a Account) IsSessionWanted() bool {
	return a.path != "" && time.Since(time.UnixMilli(read(a.path+".wanted").At)).Abs() < wantedFor
}

func (r record) isTrusted() bool {
	return r.Failures == 0 && time.Since(time.UnixMilli(r.At)).Abs() < trustedFor
}

// WithoutPause removes the next attempt and the remedy from an error's text. They do not apply to a
// store that lasts for one command.
func WithoutPause(text string) string {
	cause, _, _ := strings.Cut(text, reasons.LoginPausedText)
	return cause
}

// explain adds the next attempt and the remedy to a refusal.
func (r record) explain(err error, caller endpoint) error {
	err = fmt.Errorf("%w"+reasons.LoginPausedText+"%s UTC to avoid an account lockout; to retry sooner, %s",
		err, time.UnixMilli(r.Until).UTC().Format(time.TimeOnly), caller.remedy())
	return reasons.Mark(reasons.LoginPaused, err)
}

type refusal struct {
	error
	failures int
}

func (r *refusal) Unwrap() error { return r.error }

// Refused marks err as the server's rejection of the credentials. failures is how many failed logins
// the server has seen, since a client may offer one password by several methods.
func Refused(err error, failures int) error {
	if err == nil {
		return nil
	}
	return &refusal{err, max(failures, 1)}
}

// IsRefused reports whether err is marked by [Refused].
func IsRefused(err error) bool { return errors.As(err, new(*refusal)) }
