package sdk

import (
	"errors"
	"time"
)

// kindError tags an error with a kind, which determines what the runtime does next. A plain
// (untagged) error is retried according to the port's policy. A plain error from a send means
// that the message may have arrived; an error tagged by one of the functions below means that it
// did not.
type kindError struct {
	kind errorKind
	err  error
	// The other fields are set by TooLarge, Unreached, Unanswered, Interrupted, Throttled and NotSent.
	largest                                                int64
	unreached, unanswered, interrupted, throttled, notSent bool
	wait                                                   time.Duration
}

type errorKind int

const (
	kindRetryable errorKind = iota
	kindPermanent
	kindDisconnected
	kindGone
	kindBusy
)

func (e *kindError) Error() string { return e.err.Error() }
func (e *kindError) Unwrap() error { return e.err }

// NotSent marks a failure of one message that certainly did not arrive, such as a missing customer
// directory. It uses up an attempt like a plain error, but does not leave the message in doubt.
// If the destination is unavailable, use [Disconnected] instead.
func NotSent(err error) error {
	if err == nil {
		return nil
	}
	return &kindError{kind: kindRetryable, err: err, notSent: true}
}

// IsNotSent reports whether err is marked by [NotSent].
func IsNotSent(err error) bool {
	marked, ok := errors.AsType[*kindError](err)
	return ok && marked.notSent
}

// Permanent marks an error that retrying cannot fix, such as a rejected recipient. The runtime
// suspends the item. For a send, it means that the message did not arrive.
func Permanent(err error) error { return withKind(kindPermanent, err) }

// Refused adds to a [Permanent] or [Busy] send error that the destination has answered, and will not
// process this attempt. See [Message.Refusals].
//
// Deprecated: For Fairlead's own use.
func Refused(err error) error {
	if err == nil {
		return nil
	}
	return refusedError{err}
}

// IsRefused reports whether err is marked by [Refused].
//
// Deprecated: For Fairlead's own use.
func IsRefused(err error) bool { return errors.As(err, new(refusedError)) }

type refusedError struct{ error }

func (e refusedError) Unwrap() error { return e.error }

// TooLarge marks a send error as Permanent because the message exceeds the destination's size
// limit. largest is that limit in bytes, or 0 if it is unknown. The runtime remembers the limit
// and, if the port has a claim_check, sends the content through another port.
func TooLarge(err error, largest int64) error {
	if err == nil {
		return nil
	}
	if largest <= 0 {
		largest = unknownSize
	}
	return &kindError{kind: kindPermanent, err: err, largest: largest}
}

// Disconnected marks an error that affects the whole endpoint, such as a refused connection or a
// failed login. The endpoint backs off, and items wait without using up their attempts. For a
// send, it means that the message did not arrive.
func Disconnected(err error) error { return withKind(kindDisconnected, err) }

// Unreached is like Disconnected, but also declares that frequent retries are safe: the attempt
// never reached a server that could count failed logins, or the server is part of the cluster.
// The runtime then detects recovery sooner.
func Unreached(err error) error {
	if err == nil {
		return nil
	}
	return &kindError{kind: kindDisconnected, err: err, unreached: true}
}

// Gone marks an error for an item that was removed from its source or has changed since it was
// listed.
func Gone(err error) error { return withKind(kindGone, err) }

// Busy marks a transient error that needs no intervention.
//
// From Open and Send, it applies to a single item, such as a file that another program has open.
// The item is retried later, without a limit on attempts, while other items continue. For a
// send, it means that the message did not arrive.
//
// From List, it means that reads and settles are using every connection that the server allows.
// List is retried within a second, and no error is reported.
//
// From Settle, it means that the item can only be settled together with others.
func Busy(err error) error { return withKind(kindBusy, err) }

// IsPermanent reports whether err is marked by Permanent.
func IsPermanent(err error) bool { return kindOf(err) == kindPermanent }

// IsTooLarge reports whether err is marked by TooLarge.
func IsTooLarge(err error) bool {
	var e *kindError
	return errors.As(err, &e) && e.largest != 0
}

// IsDisconnected reports whether err is marked by Disconnected.
func IsDisconnected(err error) bool { return kindOf(err) == kindDisconnected }

// IsGone reports whether err is marked by Gone.
func IsGone(err error) bool { return kindOf(err) == kindGone }

// IsBusy reports whether err is marked by Busy.
func IsBusy(err error) bool { return kindOf(err) == kindBusy }

// ErrGivenOnce is returned by [Content].Close when the content was read completely and reading
// it removed the item from the source. The runtime then keeps the content on local disk until
// the message is delivered.
var ErrGivenOnce = errors.New("the item was read completely and is no longer at its source")

// unknownSize is the protocol's value for an unknown destination size limit.
const unknownSize = -1

func withKind(k errorKind, err error) error {
	if err == nil {
		return nil
	}
	if inner, ok := errors.AsType[*kindError](err); ok && k == kindDisconnected {
		return &kindError{kind: k, err: err, throttled: inner.throttled, wait: inner.wait} // keep a wrapped Throttled
	}
	return &kindError{kind: k, err: err}
}

func kindOf(err error) errorKind {
	var e *kindError
	if errors.As(err, &e) {
		return e.kind
	}
	return kindRetryable
}
