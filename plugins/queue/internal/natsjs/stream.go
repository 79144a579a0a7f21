package natsjs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	// streamCheckTTL is how long a successful stream check is cached.
	streamCheckTTL = time.Minute
	// interestCheckTTL replaces streamCheckTTL for streams with interest retention. Deleting a
	// consumer also deletes its pending messages, so a message sent just after the deletion is
	// no worse off than one sent just before.
	interestCheckTTL = time.Second
)

// checkStream periodically verifies that the stream exists, includes the subject and will retain
// the message. After an error, nothing has been sent.
func (b *Broker) checkStream(ctx context.Context, c *conn) error {
	if b.recentlyChecked(c) {
		return nil
	}
	select {
	case b.checking <- struct{}{}: // one check serves all concurrent sends
		defer func() { <-b.checking }()
	case <-ctx.Done():
		return fmt.Errorf("check stream %q: %w", b.cfg.Stream, ctx.Err())
	}
	if b.recentlyChecked(c) {
		return nil
	}
	stream, err := findStream(ctx, c, b.cfg)
	if errors.Is(err, jetstream.ErrStreamNotFound) && b.cfg.Create {
		stream, err = c.js.CreateStream(ctx, jetstream.StreamConfig{
			Name:       b.cfg.Stream,
			Subjects:   []string{b.cfg.Subject},
			Storage:    jetstream.FileStorage,
			Duplicates: b.cfg.DuplicateWindow,
		})
	}
	if err != nil {
		return streamError(b.cfg.Stream, err)
	}
	cfg := stream.CachedInfo().Config
	b.capacity.Store(cfg.MaxBytes)
	if err := b.cfg.checkRetention(cfg); err != nil {
		return err
	}
	if b.cfg.Templated {
		b.accepted.Store(&acceptedSubjects{stream: stream})
	} else if err := checkSubject(ctx, stream, b.cfg.Subject); err != nil {
		return err
	}
	until := time.Now().Add(streamCheckTTL)
	if stream.CachedInfo().Config.Retention == jetstream.InterestPolicy {
		until = time.Now().Add(interestCheckTTL)
	}
	b.mu.Lock()
	b.checked, b.until = c, until
	b.mu.Unlock()
	return nil
}

// recentlyChecked reports whether the stream passed a recent check on this connection.
func (b *Broker) recentlyChecked(c *conn) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.checked == c && time.Now().Before(b.until)
}

// forgetStream makes the next send check the stream again.
func (b *Broker) forgetStream() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.checked = nil
}

func streamError(name string, err error) error {
	switch {
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return fmt.Errorf("stream %q does not exist; create it on the broker, or set create: true on a send port to create it with the first message", name)
	case errors.Is(err, jetstream.ErrJetStreamNotEnabled), errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount), errors.Is(err, nats.ErrNoResponders):
		return errors.New("broker does not respond to JetStream requests; enable JetStream for this account")
	}
	return fmt.Errorf("stream %q: %w", name, err)
}
