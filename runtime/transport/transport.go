// Package transport provides the cluster port, which carries both raft and the gRPC calls
// between nodes. Under mutual TLS 1.3, the protocols are multiplexed by ALPN. Without TLS,
// which the node file must explicitly allow, the connection's first byte selects the
// protocol. The package decides who may connect, not what the protocols do.
package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"github.com/fairlead-io/fairlead/internal/lib/logs"
)

// Protocols of a connection: the ALPN name, and the first byte without TLS.
const (
	raftProtocol, raftByte = "fairlead-raft/1", 'R'
	peerProtocol, peerByte = "h2", 'G'
	// JoinProtocol is the ALPN protocol for join requests from nodes that have no certificate yet.
	JoinProtocol = "fairlead-join/1"
	// EnrollProtocol is like JoinProtocol, for nodes that have the cluster's secret instead of a token.
	EnrollProtocol = "fairlead-enroll/1"
)

const (
	// handshakeTimeout limits the time from accepting a connection to knowing its protocol.
	// maxHandshakes limits the number of connections in that phase.
	handshakeTimeout = 5 * time.Second
	maxHandshakes    = 128
	dialTimeout      = 2 * time.Second
	// maxMessage has room for the ledger's largest command and for a status of the size that the API's
	// client accepts. Data that grows with traffic is sent in small pieces instead.
	maxMessage = 65 << 20
)

// Config configures Listen.
type Config struct {
	// Node, if set, makes the port reject calls that are meant for another node; see Target.
	Node string
	// Address is the address to listen on, as host:port.
	Address string
	// Advertise is the address for peers, as host:port. Default: the address of the
	// listener.
	Advertise string
	// TLS holds the node's certificate in Certificates and its peers' CA in RootCAs. The
	// transport sets the other fields. If TLS is nil, any host that can reach the port may
	// connect.
	TLS *tls.Config
	// Refuse, if not nil, can reject a certificate even though a trusted CA signed it.
	Refuse func(*x509.Certificate) error
	// Joins reports whether nodes without a certificate may connect with JoinProtocol (see
	// Transport.Joins). If it is nil, they may not.
	Joins func() bool
	// Enroll, if not nil, authenticates connections with EnrollProtocol (see Transport.Enrollments).
	Enroll *tls.Config
	Log    *slog.Logger
}

// Transport is a listening cluster port. Safe for concurrent use.
type Transport struct {
	cfg      Config
	tls      atomic.Pointer[tls.Config]
	log      *slog.Logger
	addr     net.Addr // for peers
	listener net.Listener
	raft     *connQueue
	peers    *connQueue
	joins    *connQueue
	enrolls  *connQueue
	conns    *conns        // raft and join connections
	calls    *conns        // gRPC connections that use TLS; gRPC closes them
	newTLS   chan struct{} // receives a signal from Recheck
	trust    trustTimes
	server   *grpc.Server
	slots    chan struct{}
	ctx      context.Context // canceled when Close is called
	cancel   context.CancelFunc
	tasks    sync.WaitGroup
	once     sync.Once
	done     chan struct{} // closed when all goroutines have exited
	refused  logs.Repeats

	mu        sync.Mutex
	clients   map[string]*grpc.ClientConn
	refusing  map[string]error // by address; see Refuses
	refusedBy map[string]error // by address; see RefusedBy
	retired   []retired

	dialErrors map[string]error // by address, under mu; see LastError
}

// Listen opens the port. Register services on Server, then call Serve.
func Listen(cfg Config) (*Transport, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if err := validateTLS(cfg.TLS); err != nil {
		return nil, err
	}
	l, err := net.Listen("tcp", cfg.Address)
	if err != nil {
		return nil, fmt.Errorf("listen on %s (listen.cluster): %w", cfg.Address, err)
	}
	addr := l.Addr()
	if cfg.Advertise != "" {
		if addr, err = net.ResolveTCPAddr("tcp", cfg.Advertise); err != nil {
			return nil, errors.Join(fmt.Errorf("advertised cluster address %q: %w", cfg.Advertise, err), l.Close())
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	t := &Transport{
		cfg: cfg, log: cfg.Log, addr: addr, listener: l, ctx: ctx, cancel: cancel,
		raft: newQueue(addr), peers: newQueue(addr), joins: newQueue(addr), enrolls: newQueue(addr), conns: newConns(), calls: newConns(),
		newTLS: make(chan struct{}, 1), trust: defaultTrustTimes, done: make(chan struct{}),
		slots: make(chan struct{}, maxHandshakes), clients: map[string]*grpc.ClientConn{},
		server: grpc.NewServer(
			grpc.UnaryInterceptor(recipient(cfg.Node).unary),
			grpc.StreamInterceptor(recipient(cfg.Node).stream),
			grpc.MaxRecvMsgSize(maxMessage),
			grpc.KeepaliveParams(keepalive.ServerParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
			grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 2 * time.Second, PermitWithoutStream: true}),
		),
	}
	t.tls.Store(cfg.TLS)
	return t, nil
}

func validateTLS(t *tls.Config) error {
	if t != nil && (t.RootCAs == nil || len(t.Certificates) == 0) {
		// Without RootCAs, Go would trust the system's authorities, and thus any host with a
		// public certificate.
		return errors.New("cluster port: TLS requires the node's certificate and its peers' CA (tls.cert, tls.key, tls.ca)")
	}
	return nil
}

// SetTLS replaces Config.TLS. Connections whose certificates are no longer trusted are closed
// within a bounded time. SetTLS cannot enable or disable TLS.
func (t *Transport) SetTLS(secured *tls.Config) error {
	if secured == nil || t.tls.Load() == nil {
		return errors.New("cluster port: enabling or disabling TLS requires restarting the node")
	}
	if err := validateTLS(secured); err != nil {
		return err
	}
	t.tls.Store(secured)
	t.Recheck()
	return nil
}

// Joins returns a listener for connections from nodes that have no certificate yet. Anyone who
// can reach the port can connect, so the server must trust nothing but a token.
func (t *Transport) Joins() net.Listener { return t.joins }

// Enrollments returns a listener for the connections that Config.Enroll has authenticated.
func (t *Transport) Enrollments() net.Listener { return t.enrolls }

// Addr returns the address for peers.
func (t *Transport) Addr() net.Addr { return t.addr }

// Server returns the gRPC server, on which services are registered before Serve.
func (t *Transport) Server() *grpc.Server { return t.server }

// Serve starts to accept connections in the background.
func (t *Transport) Serve() {
	t.tasks.Go(t.accept)
	if t.tls.Load() != nil {
		t.tasks.Go(t.watchTrust)
	}
	t.tasks.Go(func() {
		if err := t.server.Serve(t.peers); err != nil && t.ctx.Err() == nil {
			t.log.Error("cluster port: gRPC server stopped", "error", err)
		}
	})
}

// Close closes the port and all its connections, aborting calls in flight. It may be called
// repeatedly.
func (t *Transport) Close(ctx context.Context) error {
	var err error
	t.once.Do(func() {
		t.cancel()
		err = t.listener.Close()
		t.raft.close()
		t.peers.close()
		t.joins.close()
		t.enrolls.close()
		t.conns.closeAll()
		go func() { // exits after the last handler, whose context is canceled
			defer close(t.done)
			t.closeClients()
			t.server.Stop()
			t.tasks.Wait()
		}()
	})
	select {
	case <-t.done:
		return err
	case <-ctx.Done():
		return errors.Join(err, fmt.Errorf("close cluster port: %w", ctx.Err()))
	}
}

// StreamLayer returns the port's listener and dialer for raft.
func (t *Transport) StreamLayer() raft.StreamLayer { return &streamLayer{t.raft, t} }

type streamLayer struct {
	*connQueue
	t *Transport
}

// Dial implements raft.StreamLayer.
func (s *streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.t.ctx, timeout)
	defer cancel()
	conn, err := s.t.dial(ctx, string(address), raftProtocol, raftByte)
	if err != nil {
		return nil, err
	}
	return s.t.conns.addDialed(conn, string(address), s.t.onFirstRead(string(address)))
}

// Close implements raft.StreamLayer. It also closes raft's connections, which raft's own
// transport leaves open.
func (s *streamLayer) Close() error {
	s.close()
	s.t.conns.closeAll()
	return nil
}
