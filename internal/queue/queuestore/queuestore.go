// Package queuestore defines how embedded queues are laid out in JetStream, and what a token may
// do with them. The node and the queue server share it. Adapters that use the embedded queue
// server follow the same layout, which docs/how-to/queues.md describes.
package queuestore

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// SubjectPrefix, followed by a queue's name, is the subject of its messages.
	SubjectPrefix = "queue."
	// DeadSuffix is appended to a queue's name to name its dead-letter stream.
	DeadSuffix = "~dead"
	// DefaultReader is the consumer for receive locations that do not name one.
	DefaultReader = "fairlead"
	// AppReader is the consumer that all applications of a queue share.
	AppReader = "app"

	// duplicateWindow is how long a queue remembers message IDs.
	duplicateWindow = 2 * time.Minute
	// appAckWait is how long an application may hold a message before it is redelivered.
	appAckWait = time.Minute
)

var validName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,100}$`)

// CheckName returns an error if name cannot be the name of a queue.
func CheckName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("invalid queue name %q: use up to 100 letters, digits, dashes and underscores", name)
	}
	return nil
}

// IsQueue reports whether a stream is a queue, as opposed to dead letters or kept content.
func IsQueue(cfg jetstream.StreamConfig) bool {
	return cfg.Metadata[protocol.QueueKindKey] == protocol.QueueKind
}

// Ensure returns a queue's stream, and creates the queue if it does not exist.
func Ensure(ctx context.Context, js jetstream.JetStream, name string, replicas int) (jetstream.Stream, error) {
	stream, err := js.Stream(ctx, name)
	if !errors.Is(err, jetstream.ErrStreamNotFound) {
		return stream, err
	}
	if _, err := create(ctx, js, jetstream.StreamConfig{
		Name: name + DeadSuffix, Subjects: []string{"dead." + name}, Replicas: replicas, Discard: jetstream.DiscardNew,
	}); err != nil {
		return nil, err
	}
	return create(ctx, js, jetstream.StreamConfig{
		Name: name, Subjects: []string{SubjectPrefix + name}, Replicas: replicas, Discard: jetstream.DiscardNew,
		Duplicates: duplicateWindow, Metadata: map[string]string{protocol.QueueKindKey: protocol.QueueKind},
	})
}

func create(ctx context.Context, js jetstream.JetStream, cfg jetstream.StreamConfig) (jetstream.Stream, error) {
	stream, err := js.CreateStream(ctx, cfg)
	if errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) {
		return js.Stream(ctx, cfg.Name)
	}
	return stream, err
}

// EnsureAppReader creates the applications' consumer if it does not exist. It starts with the
// queue's first message.
func EnsureAppReader(ctx context.Context, stream jetstream.Stream) error {
	_, err := stream.Consumer(ctx, AppReader)
	if errors.Is(err, jetstream.ErrConsumerNotFound) {
		_, err = stream.CreateConsumer(ctx, jetstream.ConsumerConfig{
			Durable: AppReader, AckPolicy: jetstream.AckExplicitPolicy, AckWait: appAckWait, MaxDeliver: -1,
		})
	}
	return err
}

// Readers returns the durable consumers of a queue. It fails if one of them does not answer, as
// during an election: a partial list would make unread messages look settled.
func Readers(ctx context.Context, stream jetstream.Stream) ([]*jetstream.ConsumerInfo, error) {
	var readers []*jetstream.ConsumerInfo
	list, listed := stream.ListConsumers(ctx), 0
	for c := range list.Info() {
		listed++
		if c.Config.Durable != "" { // the others are searches by send ports
			readers = append(readers, c)
		}
	}
	if err := list.Err(); err != nil {
		return nil, err
	}
	if want := stream.CachedInfo().State.Consumers; listed < want {
		return nil, fmt.Errorf("only %d of %d readers answered", listed, want)
	}
	return readers, nil
}

// Backlog returns the number of messages that a reader has not settled.
func Backlog(reader *jetstream.ConsumerInfo) uint64 {
	return reader.NumPending + uint64(reader.NumAckPending)
}
