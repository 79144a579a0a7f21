// Package queuegateway lets applications use embedded queues with an ordinary NATS client. It
// listens with TLS, authenticates tokens, and relays the operations that a token allows to the
// queue server.
//
// NATS's own permissions are not enough for this. They do not cover reply subjects, through which a
// client can make the server write to any queue, and the usual permission to subscribe to _INBOX.>
// exposes the messages of all other clients.
package queuegateway

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
)

const (
	// maxConnections limits the open connections, authenticated or not.
	maxConnections = 1024
	// acceptRetry is the pause after an error such as too many open files.
	acceptRetry = 100 * time.Millisecond
)

// Config configures New.
type Config struct {
	// Server is the queue server's loopback address. User and Password log in there.
	Server, User, Password string
	// Version and MaxPayload describe the queue server to clients.
	Version    string
	MaxPayload int
	// Prepare creates a queue if it is missing and, if reader is true, the applications' consumer.
	Prepare func(ctx context.Context, queue string, reader bool) error
	Log     *slog.Logger
}

// Token is the credential of an application.
type Token struct {
	Name   string
	SHA256 []byte
	Rights map[string]queuestore.Right
}

// Settings are the parts that change while the gateway runs.
type Settings struct {
	Listen string
	// Cert and Key are in PEM format.
	Cert, Key []byte
	// Tokens are the valid tokens. Without any, the port is closed.
	Tokens []Token
}

// Gateway is the port for applications. Safe for concurrent use.
type Gateway struct {
	cfg   Config
	tasks sync.WaitGroup

	mu       sync.Mutex
	settings Settings
	tls      *tls.Config
	listener net.Listener // nil: the port is closed
	sessions map[*session]bool
}

// New returns a gateway whose port is closed until Apply opens it.
func New(cfg Config) *Gateway {
	return &Gateway{cfg: cfg, sessions: map[*session]bool{}}
}

// Apply opens or closes the port, and disconnects clients whose tokens were revoked. It returns
// the port's address, or "" if no port is needed. After an error, call it again to retry.
func (g *Gateway) Apply(s Settings) (address string, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.listener != nil && reflect.DeepEqual(s, g.settings) {
		return g.listener.Addr().String(), nil
	}
	if g.listener != nil && (len(s.Tokens) == 0 || s.Listen != g.settings.Listen) {
		_ = g.listener.Close()
		g.listener = nil
	}
	g.settings = s
	for c := range g.sessions {
		if len(s.Tokens) == 0 || c.token != nil && !slices.ContainsFunc(s.Tokens, c.token.equal) {
			c.cancel()
		}
	}
	switch {
	case len(s.Tokens) == 0:
		return "", nil
	case len(s.Cert) == 0:
		return "", errors.New("the node has no TLS certificate: add a tls section to its node file")
	}
	pair, err := tls.X509KeyPair(s.Cert, s.Key)
	if err != nil {
		return "", fmt.Errorf("tls.cert, tls.key: %w", err)
	}
	g.tls = &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	if g.listener == nil {
		l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", s.Listen)
		if err != nil {
			return "", fmt.Errorf("%w: free the port, or set queue_server.client_listen", err)
		}
		g.listener = l
		g.tasks.Go(func() { g.accept(l) })
	}
	return g.listener.Addr().String(), nil
}

func (t *Token) equal(other Token) bool { return reflect.DeepEqual(*t, other) }

// Close closes the port and all connections.
func (g *Gateway) Close() {
	_, _ = g.Apply(Settings{}) // cannot fail without tokens
	g.tasks.Wait()
}

func (g *Gateway) accept(l net.Listener) {
	for {
		conn, err := l.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			pause.For(context.Background(), acceptRetry)
		case !g.start(l, conn):
			_ = conn.Close()
		}
	}
}

// start serves a connection, unless there are too many or the port has been closed.
func (g *Gateway) start(l net.Listener, conn net.Conn) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.listener != l || len(g.sessions) >= maxConnections {
		return false
	}
	ctx, cancel := context.WithCancel(context.Background())
	s, secured := &session{g: g, cancel: cancel, prepared: map[string]bool{}}, g.tls
	g.sessions[s] = true
	g.tasks.Go(func() {
		err := s.serve(ctx, conn, secured)
		cancel()
		g.cfg.Log.Debug("application disconnected", "from", conn.RemoteAddr().String(), "error", err)
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.sessions, s)
	})
	return true
}

// authenticate binds a session to the token with this secret, and reports whether there is one.
func (g *Gateway) authenticate(s *session, secret string) bool {
	hash := sha256.Sum256([]byte(secret))
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, t := range g.settings.Tokens {
		if subtle.ConstantTimeCompare(t.SHA256, hash[:]) == 1 {
			s.token = &t
		}
	}
	return s.token != nil
}
