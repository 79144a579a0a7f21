package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

var (
	_ sdk.Examiner = (*source)(nil)
	_ sdk.Examiner = (*sink)(nil)
)

// Examine implements sdk.Examiner. It does not create the stream or the consumer.
func (s *source) Examine(ctx context.Context, x *sdk.Examination) error {
	ctx, cancel := context.WithTimeout(ctx, s.p.Timeout.D())
	defer cancel()
	c, stream, err := examineStream(ctx, s.link, s.p.connection, x)
	if c != nil && err != nil {
		return streamError(s.p.Stream, err)
	}
	if err != nil || stream == nil {
		return err
	}
	if err := errors.Join(checkDurability(stream.CachedInfo().Config, s.p.AllowLoss), s.checkSuspension(ctx, c, stream.CachedInfo())); err != nil {
		return err
	}
	consumer, err := stream.Consumer(ctx, s.p.Consumer)
	switch {
	case errors.Is(err, jetstream.ErrConsumerNotFound) && !s.p.Create:
		return fmt.Errorf("consumer %q does not exist; the location will wait until you create it", s.p.Consumer)
	case errors.Is(err, jetstream.ErrConsumerNotFound):
		x.Step("consumer", fmt.Sprintf("%q will be created and will receive the %d existing messages", s.p.Consumer, stream.CachedInfo().State.Msgs))
		return nil
	case errors.Is(err, jetstream.ErrNotPullConsumer):
		return fmt.Errorf("consumer %q is a push consumer; use a durable pull consumer", s.p.Consumer)
	case err != nil:
		return fmt.Errorf("consumer %q: %w", s.p.Consumer, err)
	}
	info := consumer.CachedInfo()
	if !s.p.isEmbedded() { // embedded consumers are updated to match the location
		if err := s.checkConsumer(info.Config); err != nil {
			return fmt.Errorf("consumer %q %w", s.p.Consumer, err)
		}
	}
	if info.Config.MemoryStorage && stream.CachedInfo().Config.Storage != jetstream.MemoryStorage && stream.CachedInfo().Config.Retention != jetstream.WorkQueuePolicy {
		return fmt.Errorf("consumer %q %w", s.p.Consumer, memoryConsumerError(info))
	}
	x.Step("consumer", fmt.Sprintf("%q has %d messages pending and %d in flight", s.p.Consumer, info.NumPending, info.NumAckPending))
	return nil
}

// Examine implements sdk.Examiner. It publishes nothing.
func (s *sink) Examine(ctx context.Context, x *sdk.Examination) error {
	ctx, cancel := context.WithTimeout(ctx, s.p.Timeout.D())
	defer cancel()
	c, stream, err := examineStream(ctx, s.link, s.p.connection, x)
	if errors.Is(err, jetstream.ErrStreamNotFound) && s.p.Create {
		x.Step("stream", fmt.Sprintf("%q does not exist and will be created", s.p.Stream))
		return nil
	}
	if c != nil && err != nil {
		return streamError(s.p.Stream, err)
	}
	if err != nil || stream == nil {
		return err
	}
	cfg := stream.CachedInfo().Config
	if err := errors.Join(checkDurability(cfg, s.p.AllowLoss), checkStreamSubject(cfg, s.p.Subject), checkInterest(ctx, stream, s.p.Subject)); err != nil {
		return err
	}
	x.Step("subject", fmt.Sprintf("%q is accepted; maximum message size is %d bytes", s.p.Subject, c.nc.MaxPayload()))
	return nil
}

// examineStream connects and returns the stream, or nil if it will be created on first use. If
// the returned connection is not nil, the error came from the broker.
func examineStream(ctx context.Context, l *link, p connection, x *sdk.Examination) (*conn, jetstream.Stream, error) {
	if p.isEmbedded() && os.Getenv(protocol.QueueServerEnv) == "" {
		x.Warn("the embedded queue server is only reachable from the node's own hosts; check it with `fairlead status`")
		return nil, nil, nil
	}
	c, err := l.connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	x.Step("connect", fmt.Sprintf("%s, nats-server %s", c.nc.ConnectedAddr(), c.nc.ConnectedServerVersion()))
	stream, err := c.js.Stream(ctx, p.Stream)
	if errors.Is(err, jetstream.ErrStreamNotFound) && p.isEmbedded() {
		x.Step("queue", fmt.Sprintf("%q does not exist and will be created", p.Queue))
		return c, nil, nil
	}
	if err != nil {
		return c, nil, err
	}
	st := stream.CachedInfo().State
	x.Step("stream", fmt.Sprintf("%q has %d messages and %d consumers", p.Stream, st.Msgs, st.Consumers))
	return c, stream, nil
}

// checkDurability returns an error if the stream can lose confirmed messages.
func checkDurability(cfg jetstream.StreamConfig, allowed bool) error {
	switch {
	case cfg.NoAck:
		return fmt.Errorf("stream %q does not acknowledge publishes, so delivery cannot be confirmed; disable no_ack on the stream", cfg.Name)
	case allowed:
		return nil
	case cfg.Storage == jetstream.MemoryStorage:
		return fmt.Errorf("stream %q uses memory storage and loses its messages when the broker restarts; use file storage, or set allow_loss: true", cfg.Name)
	case cfg.PersistMode == jetstream.AsyncPersistMode:
		return fmt.Errorf("stream %q confirms messages before writing them (persist_mode async); change the mode, or set allow_loss: true", cfg.Name)
	}
	return nil
}

// checkStreamSubject returns an error if the stream does not store the subject.
func checkStreamSubject(cfg jetstream.StreamConfig, subject string) error {
	if slices.ContainsFunc(cfg.Subjects, func(one string) bool { return subjectCovers(one, subject) }) {
		return nil
	}
	return fmt.Errorf("stream %q does not include subject %q (its subjects are %s); add the subject to the stream", cfg.Name, subject, strings.Join(cfg.Subjects, ", "))
}
