package natsjs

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

// ExamineSource implements mq.Checker. It does not create the stream or the consumer.
func (b *Broker) ExamineSource(ctx context.Context, x *sdk.Examination) error {
	c, stream, err := examineStream(ctx, b.link, b.cfg, x)
	if c != nil && err != nil {
		return c.explain(streamError(b.cfg.Stream, err))
	}
	if err != nil || stream == nil {
		return err
	}
	if err := errors.Join(checkDurability(stream.CachedInfo().Config, b.cfg.AllowLoss), b.checkSuspension(ctx, stream.CachedInfo())); err != nil {
		return err
	}
	defer b.examineLosses(ctx, c, x)
	consumer, err := stream.Consumer(ctx, b.cfg.Consumer)
	switch {
	case errors.Is(err, jetstream.ErrConsumerNotFound) && !b.cfg.Create:
		return fmt.Errorf("consumer %q does not exist; the location will wait until you create it", b.cfg.Consumer)
	case errors.Is(err, jetstream.ErrConsumerNotFound):
		x.Step("consumer", fmt.Sprintf("%q will be created and will receive the %d existing messages", b.cfg.Consumer, stream.CachedInfo().State.Msgs))
		return nil
	case errors.Is(err, jetstream.ErrNotPullConsumer):
		return fmt.Errorf("consumer %q is a push consumer; use a durable pull consumer", b.cfg.Consumer)
	case err != nil:
		return fmt.Errorf("consumer %q: %w", b.cfg.Consumer, err)
	}
	info := consumer.CachedInfo()
	if b.mayChangeFilter(info) {
		x.Step("subject", fmt.Sprintf("the consumer's filter will change from %q to %q if this location created it", info.Config.FilterSubject, b.cfg.Subject))
		if info.Config, err = b.withNewFilter(info); err != nil {
			return fmt.Errorf("consumer %q %w", b.cfg.Consumer, err)
		}
	}
	if !b.cfg.Embedded { // embedded consumers are updated to match the location
		if err := b.checkConsumer(info.Config); err != nil {
			return fmt.Errorf("consumer %q %w", b.cfg.Consumer, err)
		}
	}
	if info.Config.MemoryStorage && stream.CachedInfo().Config.Storage != jetstream.MemoryStorage && stream.CachedInfo().Config.Retention != jetstream.WorkQueuePolicy {
		return fmt.Errorf("consumer %q %w", b.cfg.Consumer, memoryConsumerError(info))
	}
	x.Step("consumer", fmt.Sprintf("%q has %d messages pending and %d in flight", b.cfg.Consumer, info.NumPending, info.NumAckPending))
	return nil
}

// ExamineSink implements mq.Checker. It publishes nothing.
func (b *Broker) ExamineSink(ctx context.Context, x *sdk.Examination) error {
	c, stream, err := examineStream(ctx, b.link, b.cfg, x)
	if errors.Is(err, jetstream.ErrStreamNotFound) && b.cfg.Create {
		x.Step("stream", fmt.Sprintf("%q does not exist and will be created", b.cfg.Stream))
		return nil
	}
	if c != nil && err != nil {
		return c.explain(streamError(b.cfg.Stream, err))
	}
	if err != nil || stream == nil {
		return err
	}
	cfg := stream.CachedInfo().Config
	result := "is checked for each message"
	if !b.cfg.Templated {
		result = "is accepted"
		err = checkSubject(ctx, stream, b.cfg.Subject)
	}
	if err := errors.Join(b.cfg.checkRetention(cfg), err); err != nil {
		return err
	}
	x.Step("subject", fmt.Sprintf("%q %s; maximum message size is %d bytes", b.cfg.Subject, result, c.nc.MaxPayload()))
	return nil
}

// examineStream connects and returns the stream, or nil if it will be created on first use. If
// the returned connection is not nil, the error came from the broker.
func examineStream(ctx context.Context, l *link, cfg *Config, x *sdk.Examination) (*conn, jetstream.Stream, error) {
	if cfg.Embedded && os.Getenv(protocol.QueueServerEnv) == "" {
		x.Warn("the embedded queue server is only reachable from the node's own hosts; check it with `fairlead status`")
		return nil, nil, nil
	}
	c, err := l.connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	x.Step("connect", fmt.Sprintf("%s, nats-server %s", c.nc.ConnectedAddr(), c.nc.ConnectedServerVersion()))
	stream, err := c.js.Stream(ctx, cfg.Stream)
	if errors.Is(err, jetstream.ErrStreamNotFound) && cfg.Embedded {
		x.Step("queue", fmt.Sprintf("%q does not exist and will be created", cfg.Stream))
		return c, nil, nil
	}
	if err != nil {
		return c, nil, err
	}
	st := stream.CachedInfo().State
	x.Step("stream", fmt.Sprintf("%q has %d messages and %d consumers", cfg.Stream, st.Msgs, st.Consumers))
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
