package main

import (
	"errors"
	"sync/atomic"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/fairlead-io/fairlead/sdk"
)

const maxRotating = 4096

// rotation gives each of a partner's certificates a turn as the first recipient, because some products
// try only that. A message starts with the certificate that worked last, and rotates on its own, so
// that a bad message cannot make others fail. Losing this state costs only an attempt.
type rotation struct {
	worked atomic.Int64
	next   *lru.Cache[string, turn] // by delivery ID
}

// turn is a message's place in the rotation.
type turn struct {
	// first selects the first recipient, modulo the number of certificates.
	first int
	// undecryptable counts the message's consecutive refusals with decryption-failed.
	undecryptable int
}

func newRotation() *rotation {
	next, _ := lru.New[string, turn](maxRotating) // the size is valid
	return &rotation{next: next}
}

func (r *rotation) turnOf(id string) turn {
	if t, ok := r.next.Get(id); ok {
		return t
	}
	return turn{first: int(r.worked.Load())}
}

func (r *rotation) succeeded(id string, t turn) {
	r.worked.Store(int64(t.first))
	r.next.Remove(id)
}

// failed moves a message to its next certificate. It reports whether that one deserves an immediate retry.
func (r *rotation) failed(id string, t turn, err error, certificates int) (retry bool) {
	next := turn{first: t.first + 1}
	retry = isUndecryptable(err) && t.undecryptable+1 < certificates
	if retry {
		next.undecryptable = t.undecryptable + 1
	}
	r.next.Add(id, next)
	return retry
}

// isFailedAnswer reports whether the partner has answered with a failure that the message may have caused.
func isFailedAnswer(err error) bool {
	_, accepted := errors.AsType[*unverifiedError](err)
	switch {
	case accepted, sdk.IsDisconnected(err), sdk.IsBusy(err), sdk.IsNotSent(err), sdk.IsUnanswered(err):
		return false
	}
	return true
}
