package kept

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// ErrUnavailable means that the queue servers are not responding or have no quorum.
var ErrUnavailable = errors.New("the queue servers are unavailable")

const (
	// connectEvery is how often the connection is checked.
	connectEvery = 250 * time.Millisecond
	// requestTimeout is the timeout for one request to the queue servers, and retryTimeout is
	// the limit for an operation including retries. After a failure, the servers need a few
	// seconds to elect a leader, and they drop requests in the meantime.
	requestTimeout = 3 * time.Second
	retryTimeout   = 20 * time.Second
	retryInterval  = 100 * time.Millisecond
)

// ServersConfig configures NewServers.
type ServersConfig struct {
	// Access returns the address and credentials of this node's queue server. They change when
	// the server restarts.
	Access func() (protocol.QueueAccess, error)
	// Problem returns why the queue servers can store nothing at the moment, or "".
	Problem func() string
	// Capacity, if set, returns the queue servers' size limit in bytes, or 0 if it is unknown.
	Capacity func() int64
	Log      *slog.Logger
}

// Servers is a node's connection to the queue servers, used by [Shared] stores. It connects when
// the first store is opened, and reconnects whenever the queue server restarts.
type Servers struct {
	cfg    ServersConfig
	ctx    context.Context
	cancel context.CancelFunc
	begin  sync.Once
	task   sync.WaitGroup

	mu      sync.Mutex
	session *session // nil if not connected
	why     string
}

// session is one connection.
type session struct {
	access protocol.QueueAccess
	conn   *nats.Conn
	js     jetstream.JetStream
	stream jetstream.Stream
}

// NewServers returns a lazy connection. The caller must close it.
func NewServers(cfg ServersConfig) *Servers {
	ctx, cancel := context.WithCancel(context.Background())
	return &Servers{cfg: cfg, ctx: ctx, cancel: cancel, why: "not connected yet"}
}

// Close closes the connection. It may be called repeatedly.
func (s *Servers) Close() {
	s.cancel()
	s.task.Wait()
}

func (s *Servers) start() {
	s.begin.Do(func() { s.task.Go(s.maintainConnection) })
}

func (s *Servers) maintainConnection() {
	for {
		s.refresh()
		if !pause.For(s.ctx, connectEvery) {
			s.replace(nil, "the node is stopping")
			return
		}
	}
}

// refresh connects unless it is already connected to the current queue server instance.
func (s *Servers) refresh() {
	access, err := s.cfg.Access()
	now, _ := s.current()
	if err == nil && now != nil && now.access.Address == access.Address && now.access.Password == access.Password && !now.conn.IsClosed() {
		return
	}
	var next *session
	if err == nil {
		next, err = connect(s.ctx, access)
	}
	if err != nil {
		s.replace(nil, err.Error())
		return
	}
	s.replace(next, "")
}

func (s *Servers) replace(next *session, why string) {
	s.mu.Lock()
	before := s.session
	s.session, s.why = next, why
	s.mu.Unlock()
	if before != nil {
		before.conn.Close()
	}
}

// current returns the connection, or an error that wraps [ErrUnavailable].
func (s *Servers) current() (*session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.session == nil {
		return nil, fmt.Errorf("%w: %s", ErrUnavailable, s.why)
	}
	return s.session, nil
}

// connect connects to the queue server, and creates the stream for content if there is none.
func connect(ctx context.Context, access protocol.QueueAccess) (_ *session, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	conn, err := nats.Connect("nats://"+access.Address, nats.UserInfo(access.User, access.Password), nats.NoReconnect(), nats.Timeout(requestTimeout))
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			conn.Close()
		}
	}()
	js, err := jetstream.New(conn)
	if err != nil {
		return nil, err
	}
	stream, err := js.Stream(ctx, queueserver.ContentStream)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		stream, err = js.CreateStream(ctx, jetstream.StreamConfig{
			Name: queueserver.ContentStream, Subjects: []string{subjects + ">"}, Replicas: access.Replicas,
			MaxMsgsPerSubject: 1, Discard: jetstream.DiscardNew,
		})
		if errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) { // another node was quicker
			stream, err = js.Stream(ctx, queueserver.ContentStream)
		}
	}
	return &session{access: access, conn: conn, js: js, stream: stream}, err
}

// errRefused means that the queue servers rejected a message because its compare-and-set failed.
var errRefused = errors.New("another owner has written in the meantime")

// retry retries an operation until the queue servers respond. If they do not, it returns
// ErrUnavailable.
func retry(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()
	for {
		attempt, done := context.WithTimeout(ctx, requestTimeout)
		err := try(attempt)
		done()
		var refused *jetstream.APIError
		switch {
		case err == nil, errors.Is(err, jetstream.ErrMsgNotFound):
			return err
		case errors.As(err, &refused) && refused.ErrorCode == jetstream.JSErrCodeStreamWrongLastSequence:
			return fmt.Errorf("%w: %w", errRefused, err)
		case errors.As(err, &refused) && isFull(refused):
			return fmt.Errorf("%w: %s (%w)", ErrFull, fullRemedy, err)
		}
		closed := errors.Is(err, nats.ErrConnectionClosed) // a session never reconnects
		if closed || !pause.For(ctx, retryInterval) {
			return fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
	}
}

// checkSize refuses content that cannot fit. Uploading it would fill the servers for everyone else.
func (s *Servers) checkSize(size int64) error {
	if size <= maxSingleMessage || s.cfg.Capacity == nil {
		return nil
	}
	if limit := s.cfg.Capacity(); limit > 0 && size > limit {
		return fmt.Errorf("%w: the content has %d bytes, and the queue servers hold %d; raise queue_server.max_bytes or free up disk space", ErrFull, size, limit)
	}
	return nil
}

const fullRemedy = "the queue servers are full: raise queue_server.max_bytes, free up disk space, or check that all queues have consumers"

// isFull reports whether a queue server has used up its disk space.
func isFull(err *jetstream.APIError) bool {
	switch err.ErrorCode {
	case 10002, 10023, 10047: // insufficient account resources, server resources or storage
		return true
	}
	return false
}
