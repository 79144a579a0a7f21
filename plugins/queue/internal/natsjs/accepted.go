package natsjs

import (
	"context"
	"errors"
	"sync"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
)

// unroutableError means that a stream would not keep the messages with one subject.
type unroutableError struct{ error }

// checkSubject returns an error unless the stream keeps the messages with a subject.
func checkSubject(ctx context.Context, stream jetstream.Stream, subject string) error {
	if err := checkStreamSubject(stream.CachedInfo().Config, subject); err != nil {
		return unroutableError{err}
	}
	return checkInterest(ctx, stream, subject)
}

// acceptedSubjects checks the subjects that messages choose, until the next check of the stream. That must
// happen before the publish, which would reach any subscriber of a subject outside the stream.
type acceptedSubjects struct {
	stream jetstream.Stream
	// consumed has the subjects with a consumer. Only interest retention needs it, so it grows for
	// at most interestCheckTTL.
	consumed sync.Map
}

// covers reports whether the subject is among the stream's. a is nil for a fixed subject.
func (a *acceptedSubjects) covers(subject string) bool {
	return a == nil || checkStreamSubject(a.stream.CachedInfo().Config, subject) == nil
}

// has reports whether the subject needs no further check.
func (a *acceptedSubjects) has(subject string) bool {
	if a == nil || a.stream.CachedInfo().Config.Retention != jetstream.InterestPolicy {
		return a.covers(subject)
	}
	_, ok := a.consumed.Load(subject)
	return ok
}

// check returns a permanent error if the stream would not keep the message.
func (a *acceptedSubjects) check(ctx context.Context, subject string) error {
	if a.has(subject) {
		return nil
	}
	err := checkSubject(ctx, a.stream, subject)
	if errors.As(err, new(unroutableError)) {
		return sdk.Permanent(err)
	}
	if err == nil {
		a.consumed.Store(subject, true)
	}
	return sdk.Disconnected(err)
}
