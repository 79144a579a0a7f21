package queues

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

const (
	// manageTimeout limits one operation. The servers do not respond at all during an election.
	manageTimeout = 8 * time.Second
	// maxLookups is how many queues are queried at once.
	maxLookups = 32
)

var _ api.QueueManager = (*Manager)(nil)

// Manager serves the API's queue requests through this node's queue server. Safe for concurrent
// use.
type Manager struct{ queues *Queues }

// Manager returns the part of the API's backend that manages queues.
func (q *Queues) Manager() *Manager { return &Manager{q} }

// record adds an event with the caller's name. Call it before the change, so that no change goes
// unrecorded.
func (m *Manager) record(ctx context.Context, kind, format string, args ...any) error {
	return m.recordAbout(ctx, kind, &pb.Subject{}, fmt.Sprintf(format, args...))
}

func (m *Manager) recordAbout(ctx context.Context, kind string, subject *pb.Subject, text string) error {
	if err := m.queues.cfg.Peers.NoteAbout(ctx, kind, subject, text); err != nil {
		return api.Unavailable("nothing was changed, because the cluster cannot record the command: %v", err)
	}
	return nil
}

// connection serves one operation.
type connection struct {
	js       jetstream.JetStream
	replicas int
	usage    usage
}

// manage runs an operation on a dedicated connection.
func manage[T any](ctx context.Context, m *Manager, do func(context.Context, connection) (T, error)) (result T, err error) {
	defer func() {
		if _, known := errors.AsType[*api.Problem](err); err != nil && !known {
			err = api.Unavailable("the queue servers did not complete the request: %v; see `fairlead status`", err)
		}
	}()
	if problem := m.queues.Problem(); problem != "" {
		return result, api.Unavailable("queues are not available on node %s: %s", m.queues.cfg.File.Node.Name, problem)
	}
	access, err := m.queues.Access()
	if err != nil {
		return result, err
	}
	conn, err := nats.Connect("nats://"+access.Address, nats.UserInfo(access.User, access.Password), nats.NoReconnect(), nats.Timeout(manageTimeout))
	if err != nil {
		return result, err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return result, err
	}
	ctx, cancel := context.WithTimeout(ctx, manageTimeout)
	defer cancel()
	return do(ctx, connection{js: js, replicas: access.Replicas, usage: m.queues.usage()})
}

// open returns a queue. It rejects other streams, whose content belongs to messages in the ledger.
func (c connection) open(ctx context.Context, name string) (jetstream.Stream, error) {
	if name == queueserver.ContentStream || strings.HasSuffix(name, queuestore.DeadSuffix) {
		return nil, api.BadRequest("%s holds the content of undelivered messages; manage them with `fairlead message`", name)
	}
	if err := queuestore.CheckName(name); err != nil {
		return nil, api.BadRequest("%v", err)
	}
	stream, err := c.js.Stream(ctx, name)
	if errors.Is(err, jetstream.ErrStreamNotFound) || err == nil && !queuestore.IsQueue(stream.CachedInfo().Config) {
		return nil, api.NotFound("queue %q does not exist; see `fairlead queue list`", name)
	}
	return stream, err
}

// describe returns a queue's details and the lowest sequence number that may still be waiting.
func (c connection) describe(ctx context.Context, stream jetstream.Stream) (_ *api.QueueDetail, first uint64, err error) {
	info := stream.CachedInfo()
	name, state := info.Config.Name, info.State
	used := c.usage.queues[name]
	q := &api.QueueDetail{
		Name: name, Waiting: state.Msgs, Messages: state.Msgs, Bytes: state.Bytes, LastSequence: state.LastSeq, Replicas: info.Config.Replicas,
		Readers: []api.QueueReader{}, Ports: api.List(used.ports), Locations: api.List(used.locations), Tokens: api.List(used.tokens),
	}
	readers, err := queuestore.Readers(ctx, stream)
	if err != nil {
		return nil, 0, err
	}
	if len(readers) > 0 {
		q.Waiting, first = 0, state.LastSeq+1
	}
	for _, r := range readers {
		q.Readers = append(q.Readers, api.QueueReader{Name: r.Name, Waiting: queuestore.Backlog(r), Abandoned: c.usage.abandoned(name, r.Name)})
		q.Waiting, first = max(q.Waiting, queuestore.Backlog(r)), min(first, r.AckFloor.Stream+1)
		q.InFlight = max(q.InFlight, uint64(r.NumAckPending))
	}
	slices.SortFunc(q.Readers, func(a, b api.QueueReader) int { return strings.Compare(a.Name, b.Name) })
	first = max(first, state.FirstSeq, 1)
	if q.Waiting > 0 {
		if oldest, err := stream.GetMsg(ctx, first); err == nil {
			q.Oldest = &oldest.Time
		}
	}
	switch dead, err := c.js.Stream(ctx, name+queuestore.DeadSuffix); {
	case err == nil:
		q.DeadLetters = dead.CachedInfo().State.Msgs
	case !errors.Is(err, jetstream.ErrStreamNotFound):
		return nil, 0, err
	}
	return q, first, nil
}

// withQueue describes a queue, calls change, and returns the description.
func (m *Manager) withQueue(ctx context.Context, name string, change func(context.Context, connection, jetstream.Stream, *api.QueueDetail) error) (*api.QueueDetail, error) {
	return manage(ctx, m, func(ctx context.Context, c connection) (*api.QueueDetail, error) {
		stream, err := c.open(ctx, name)
		if err != nil {
			return nil, err
		}
		q, _, err := c.describe(ctx, stream)
		if err == nil && change != nil {
			err = change(ctx, c, stream, q)
		}
		return q, err
	})
}

// ListQueues implements api.QueueManager. An unresponsive queue is listed with its problem, so
// that it does not hide the others.
func (m *Manager) ListQueues(ctx context.Context) ([]api.QueueDetail, error) {
	return manage(ctx, m, func(ctx context.Context, c connection) ([]api.QueueDetail, error) {
		names, err := queuestore.StreamNames(ctx, c.js)
		if err != nil {
			return nil, err
		}
		names = slices.DeleteFunc(names, func(name string) bool { return queuestore.CheckName(name) != nil })
		all := make([]api.QueueDetail, len(names))
		var lookups errgroup.Group
		lookups.SetLimit(maxLookups)
		for i, name := range names {
			lookups.Go(func() error { all[i] = c.summarize(ctx, name); return nil })
		}
		_ = lookups.Wait() // none fails
		return all, nil
	})
}

func (c connection) summarize(ctx context.Context, name string) api.QueueDetail {
	var q *api.QueueDetail
	stream, err := c.js.Stream(ctx, name)
	if err == nil {
		err = queuestore.CheckLeader(stream.CachedInfo())
	}
	if err == nil {
		q, _, err = c.describe(ctx, stream)
	}
	if err != nil {
		return api.QueueDetail{
			Name: name, Problem: "unavailable: " + err.Error(), Readers: []api.QueueReader{}, Ports: []string{}, Locations: []string{}, Tokens: []string{},
		}
	}
	return *q
}

// ShowQueue implements api.QueueManager.
func (m *Manager) ShowQueue(ctx context.Context, name string) (*api.QueueDetail, error) {
	return m.withQueue(ctx, name, nil)
}

// PurgeQueue implements api.QueueManager.
func (m *Manager) PurgeQueue(ctx context.Context, name string, r api.QueuePurge) (*api.QueueDetail, error) {
	return m.withQueue(ctx, name, func(ctx context.Context, _ connection, stream jetstream.Stream, q *api.QueueDetail) error {
		last := min(r.LastSequence, q.LastSequence)
		if last == 0 { // JetStream would purge everything
			return nil
		}
		if err := m.record(ctx, ledger.NoteQueuePurged, "%s up to message %d, with %d waiting, %d of them in flight", name, last, q.Waiting, q.InFlight); err != nil {
			return err
		}
		if err := natsstore.Dir(dirOf(m.queues.cfg.File)).PreparePurge(name); err != nil {
			return err
		}
		return stream.Purge(ctx, jetstream.WithPurgeSequence(last+1))
	})
}

// DeleteQueue implements api.QueueManager.
func (m *Manager) DeleteQueue(ctx context.Context, name string, r api.QueueDelete) (*api.QueueDetail, error) {
	return m.withQueue(ctx, name, func(ctx context.Context, c connection, stream jetstream.Stream, q *api.QueueDetail) error {
		if r.Reader != "" {
			return m.deleteReader(ctx, c, stream, q, r.Reader)
		}
		if by, used := c.usage.queues[name]; used {
			return api.Conflict("queue %s is used by %s: remove that first, or empty the queue with `fairlead queue purge %[1]s`", name, by)
		}
		if q.LastSequence > r.LastSequence {
			return api.Conflict("queue %s has received new messages and was not deleted; check it with `fairlead queue show %[1]s`", name)
		}
		if err := m.record(ctx, ledger.NoteQueueDeleted, "%s, with %d waiting and %d dead letters", name, q.Waiting, q.DeadLetters); err != nil {
			return err
		}
		return queuestore.Delete(ctx, c.js, stream.CachedInfo())
	})
}

func (m *Manager) deleteReader(ctx context.Context, c connection, stream jetstream.Stream, q *api.QueueDetail, reader string) error {
	if !slices.ContainsFunc(q.Readers, func(r api.QueueReader) bool { return r.Name == reader }) {
		return api.NotFound("queue %s has no reader %q; see `fairlead queue show %[1]s`", q.Name, reader)
	}
	if by, used := c.usage.readers[[2]string{q.Name, reader}]; used {
		return api.Conflict("reader %s of queue %s is used by %s: remove that first", reader, q.Name, by)
	}
	if err := m.record(ctx, ledger.NoteQueueDeleted, "reader %s of %s", reader, q.Name); err != nil {
		return err
	}
	return stream.DeleteConsumer(ctx, reader)
}
