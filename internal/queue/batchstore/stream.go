package batchstore

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// requestTimeout limits one request. The servers drop requests while they elect a leader.
const requestTimeout = 4 * time.Second

// stream is a connection to a store's stream. Tests replace it to inject faults.
type stream interface {
	publish(ctx context.Context, subject string, data []byte, opts ...jetstream.PublishOpt) (sequence uint64, err error)
	// next and last return jetstream.ErrMsgNotFound if no message matches.
	next(ctx context.Context, subject string, from uint64) (*jetstream.RawStreamMsg, error)
	last(ctx context.Context, subject string) (*jetstream.RawStreamMsg, error)
	// purge deletes the messages before a sequence number, or all if that is 0.
	purge(ctx context.Context, subject string, before uint64) error
	subjects(ctx context.Context, filter string) ([]string, error)
	// leader returns the server that led the replicas when the connection was opened. It is empty if
	// there is only one replica.
	leader() string
	// verify returns nil if all reads on this connection were served by an intact replica. NATS treats a
	// damaged message as missing.
	verify(ctx context.Context) error
	created() time.Time
	// lastRestored returns the sequence number of the last entry that came from a backup, or 0.
	lastRestored() uint64
	close()
}

type connection struct {
	js     jetstream.JetStream
	stream jetstream.Stream
}

// connect creates the stream if it does not exist.
func connect(ctx context.Context, a protocol.QueueAccess, names subjects) (stream, error) {
	conn, err := nats.Connect("nats://"+a.Address, nats.UserInfo(a.User, a.Password), nats.NoReconnect(), nats.Timeout(requestTimeout))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var c connection
	if c.js, err = jetstream.New(conn); err == nil {
		c.stream, err = c.js.Stream(ctx, names.stream())
	}
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		c.stream, err = c.js.CreateStream(ctx, jetstream.StreamConfig{
			Name: names.stream(), Subjects: []string{names.prefix() + ">"}, Replicas: a.Replicas, Discard: jetstream.DiscardNew,
		})
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return c, nil
}

func (c connection) leader() string { return leaderOf(c.stream.CachedInfo()) }

func leaderOf(info *jetstream.StreamInfo) string {
	if info.Cluster == nil || info.Config.Replicas < 2 {
		return ""
	}
	return info.Cluster.Leader
}

func (c connection) verify(ctx context.Context) error {
	name := c.stream.CachedInfo().Config.Name
	if c.leader() != "" {
		if err := queuestore.Verify(ctx, c.js.Conn(), c.leader(), name); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	now, err := c.js.Stream(ctx, name)
	if err == nil && leaderOf(now.CachedInfo()) != c.leader() {
		return errors.New("another queue server has taken over; retrying")
	}
	return err
}

func (c connection) created() time.Time { return c.stream.CachedInfo().Created }

func (c connection) lastRestored() uint64 {
	return queuestore.LastRestored(c.stream.CachedInfo().Config)
}

func (c connection) close() { c.js.Conn().Close() }

func (c connection) publish(ctx context.Context, subject string, data []byte, opts ...jetstream.PublishOpt) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	ack, err := c.js.Publish(ctx, subject, data, opts...)
	if isFull(err) {
		return 0, errFull
	} else if err != nil {
		return 0, err
	}
	return ack.Sequence, nil
}

func (c connection) next(ctx context.Context, subject string, from uint64) (*jetstream.RawStreamMsg, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return c.stream.GetMsg(ctx, from, jetstream.WithGetMsgSubject(subject))
}

func (c connection) last(ctx context.Context, subject string) (*jetstream.RawStreamMsg, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return c.stream.GetLastMsgForSubject(ctx, subject)
}

func (c connection) purge(ctx context.Context, subject string, before uint64) error {
	if before == 1 { // JetStream would treat it like 0
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return c.stream.Purge(ctx, jetstream.WithPurgeSubject(subject), jetstream.WithPurgeSequence(before))
}

func (c connection) subjects(ctx context.Context, filter string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	own, err := c.js.Stream(ctx, c.stream.CachedInfo().Config.Name) // Info modifies its receiver
	if err != nil {
		return nil, err
	}
	return subjectsOf(ctx, own, filter)
}

func subjectsOf(ctx context.Context, s jetstream.Stream, filter string) ([]string, error) {
	info, err := s.Info(ctx, jetstream.WithSubjectFilter(filter))
	if err != nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(info.State.Subjects)), nil
}

var errFull = errors.New("the queue servers are full: raise queue_server.max_bytes")

func isFull(err error) bool {
	refused, ok := errors.AsType[*jetstream.APIError](err)
	// Insufficient account resources, server resources or storage.
	return ok && slices.Contains([]jetstream.ErrorCode{10002, 10023, 10047}, refused.ErrorCode)
}
