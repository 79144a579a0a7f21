package api

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/internal/sessions"
)

const (
	readHeaderTimeout = 5 * time.Second
	idleTimeout       = 2 * time.Minute
	maxHeaderBytes    = 64 << 10
	// requestTimeout covers a request from its header to the last byte of the response. Changes
	// wait for the cluster and get changeTimeout instead.
	requestTimeout = 30 * time.Second
	changeTimeout  = 3 * time.Minute
	readyTimeout   = 2 * time.Second
)

// Options configure a Server. The zero value is usable.
type Options struct {
	// Version is reported by GET /v1/version.
	Version string
	// Commit is the source revision.
	Commit string
	// Log receives mutating requests (info, or warn for server errors), internal errors (error)
	// and all other requests (debug). The default is slog.Default.
	Log *slog.Logger
	// RemoteChanges allows unauthenticated changes from other machines. Use it on a fully
	// trusted network or behind an authenticating proxy.
	RemoteChanges bool
	// Pages are the web console's handlers, keyed by http.ServeMux pattern.
	Pages map[string]http.HandlerFunc
	// TokensOnly requires authentication on the TCP address, except for health checks and the
	// sign-in pages.
	TokensOnly bool
	// People authenticates users of an external identity provider. If it is nil, only tokens and
	// certificates are accepted.
	People Authenticator
	// CurrentTokensOnly and CurrentPeople, if not nil, replace TokensOnly and People. They are
	// called for each request, so that access can change while the server runs.
	CurrentTokensOnly func(context.Context) bool
	CurrentPeople     func() Authenticator
	// TLS enables TLS on the TCP address. If it is nil, the address serves plain HTTP.
	TLS *tls.Config
	// Heartbeat is the interval between heartbeats on an event stream. The default is 15
	// seconds. Clients disconnect after three missed heartbeats.
	Heartbeat time.Duration
	// Metrics serves GET /metrics, with the same access rules as other reads. If it is nil, the
	// route does not exist.
	Metrics http.Handler
}

// Server serves a Backend over HTTP. Create it with NewServer. It is safe for concurrent use.
type Server struct {
	backend Backend
	opts    Options
	log     *slog.Logger
	router  *router
	handler http.Handler
	http    *http.Server

	// streams is canceled to end the event streams, which otherwise run forever.
	streams     context.Context
	endStreams  context.CancelFunc
	streamSlots streamSlots

	// sessions holds the token behind each console session that the backend does not share.
	sessions sessions.Store[string]
	// sessionSecret derives the sessions' keys.
	sessionSecret string

	serving sync.WaitGroup

	mu      sync.Mutex
	stopped chan struct{} // closed when Stop completes; nil until Stop is called
	addr    net.Addr
}

// NewServer returns a server that is not listening yet.
func NewServer(b Backend, o Options) *Server {
	if o.Log == nil {
		o.Log = slog.Default()
	}
	if o.Heartbeat <= 0 {
		o.Heartbeat = heartbeat
	}
	if o.CurrentTokensOnly == nil {
		o.CurrentTokensOnly = func(context.Context) bool { return o.TokensOnly }
	}
	if o.CurrentPeople == nil {
		o.CurrentPeople = func() Authenticator { return o.People }
	}
	s := &Server{
		backend: b,
		opts:    o,

		sessionSecret: rand.Text(),
		log:           o.Log.With("component", "api"),
	}
	s.streams, s.endStreams = context.WithCancel(context.Background())
	s.router = newRouter(s, allRoutes())
	s.handler = s.guarded(s.router.mux)
	s.http = &http.Server{
		Handler:           s.handler,
		ReadHeaderTimeout: readHeaderTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ConnContext:       withCaller,
		ErrorLog:          slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
	}
	return s
}

// Handler returns the handler of all routes, for embedding into another server.
func (s *Server) Handler() http.Handler { return s.handler }

// Start listens on the unix socket and the TCP address, either of which may be empty, and serves
// them in the background until Stop. The socket gets mode 0660. A stale socket file is replaced;
// one that is in use is an error. On error, nothing is left listening.
func (s *Server) Start(socket, address string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped != nil {
		return errors.New("api: start after stop")
	}
	var listeners []net.Listener
	undo := func() {
		for _, l := range listeners {
			_ = l.Close()
		}
	}
	if socket != "" {
		l, err := listenUnix(socket)
		if err != nil {
			return fmt.Errorf("api: %w", err)
		}
		listeners = append(listeners, l)
	}
	if address != "" {
		l, err := net.Listen("tcp", address)
		if err != nil {
			undo()
			return fmt.Errorf("api: listen on %s: %w; check whether another node uses the same listen.http", address, err)
		}
		s.addr = l.Addr()
		if s.opts.TLS != nil {
			l = tls.NewListener(l, s.opts.TLS)
		}
		listeners = append(listeners, l)
	}
	for _, l := range listeners {
		s.serving.Go(func() { s.serve(l) })
	}
	return nil
}

func (s *Server) serve(l net.Listener) {
	err := s.http.Serve(l)
	if !errors.Is(err, http.ErrServerClosed) {
		s.log.Error("api stopped serving", "address", l.Addr().String(), "error", err)
	}
}

// Addr returns the TCP address that the server listens on, or nil if there is none. Use it to
// learn the port chosen for port 0.
func (s *Server) Addr() net.Addr {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.addr
}

// Stop ends event streams, waits for in-flight requests until ctx is done, and then aborts the
// rest. When it returns, nothing is listening and the socket file has been removed. It is safe
// to call twice, or on a server that was never started. It returns ctx's error if requests had
// to be aborted.
func (s *Server) Stop(ctx context.Context) error {
	s.mu.Lock()
	if done := s.stopped; done != nil {
		s.mu.Unlock()
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.stopped = make(chan struct{})
	s.mu.Unlock()

	defer close(s.stopped)
	s.endStreams()
	err := s.http.Shutdown(ctx)
	if err != nil {
		_ = s.http.Close()
	}
	s.serving.Wait()
	return err
}
