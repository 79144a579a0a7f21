package httpserver

import (
	"cmp"
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// MaxHeaderBytes limits a request's headers.
	MaxHeaderBytes = 32 << 10
	// headerTimeout limits the TLS handshake, and separately the request's headers.
	headerTimeout = 10 * time.Second
	// idleTimeout is above the usual 60 seconds of load balancers, so that they close first.
	idleTimeout = 2 * time.Minute
	// WriteTimeout limits a response. A handler that takes long must renew the deadline.
	WriteTimeout = time.Minute
	// closeTimeout is how long the last responses may take when a port closes.
	closeTimeout = time.Second
	// reopenWindow is how long the path of a closed location gets 503 instead of 404. Callers do not
	// retry after 404, and the path may be about to return or to move to another host.
	reopenWindow = time.Minute
)

// Ports holds the open ports of a process.
type Ports struct {
	// StartPatience is how long after opening a request waits for the location to start.
	StartPatience time.Duration
	// DefaultPath is the default of the adapter's path property.
	DefaultPath string
	// Refuse answers a request that no location takes, with status 400, 404 or 503.
	Refuse func(w http.ResponseWriter, r *http.Request, status int)

	mu      sync.Mutex
	servers map[string]*server // by normalized address
}

// server serves one address for the locations that share it.
type server struct {
	http        *http.Server
	listener    net.Listener
	refuse      func(http.ResponseWriter, *http.Request, int)
	doneCh      chan struct{} // closed when Serve has returned
	connections connectionLimit
	// routes is replaced under Ports.mu.
	routes atomic.Pointer[routes]
}

// routes is an immutable view of a server's locations.
type routes struct {
	locations      []*Location // oldest first
	closed         []closedPath
	maxConnections int
}

type closedPath struct {
	path  string
	until time.Time
}

// normalize returns the same text for all spellings of an address.
func normalize(address string) string {
	host, port, _ := net.SplitHostPort(address)
	if ip := net.ParseIP(host); ip.IsUnspecified() {
		host = ""
	} else if ip != nil {
		host = ip.String()
	}
	return net.JoinHostPort(strings.ToLower(host), strings.TrimLeft(port, "0"))
}

// attach adds a location to the server for its address, and starts that server if necessary.
// The location replaces its predecessor, so open connections get the new settings too.
func (p *Ports) attach(ctx context.Context, l *Location) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	previous, _ := sdk.Predecessor(ctx).(interface{ location() *Location })
	s := p.servers[normalize(l.Listen)]
	if s == nil {
		s, err := p.startServer(ctx, l)
		if err != nil {
			return fmt.Errorf("%w; check that no other program or host uses the port, and that the node may bind it", err)
		}
		if p.servers == nil {
			p.servers = map[string]*server{}
		}
		p.servers[normalize(l.Listen)] = s
		return nil
	}
	now := s.routes.Load()
	var others []*Location
	for _, other := range now.locations {
		replaced := previous != nil && other == previous.location()
		if !replaced {
			others = append(others, other)
		}
		if other.Path == l.Path && !replaced {
			return fmt.Errorf("receive location %s already serves %s on %s; use another path or port", other.Env.Endpoint, l.Path, l.Listen)
		}
		if (other.TLS == nil) != (l.TLS == nil) {
			return fmt.Errorf("receive location %s also listens on %s, and only one of the two uses TLS; set tls on both or use another port", other.Env.Endpoint, l.Listen)
		}
	}
	s.setRoutes(append(others, l), now.closed)
	return nil
}

// detach removes a location, and stops the server after its last one.
func (p *Ports) detach(l *Location) {
	if s := p.remove(l); s != nil {
		s.stop()
	}
}

// remove returns the location's server if that has no locations left. Its port is free by then.
func (p *Ports) remove(l *Location) *server {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.servers[normalize(l.Listen)]
	if s == nil || !slices.Contains(s.routes.Load().locations, l) {
		return nil
	}
	now := s.routes.Load()
	rest := slices.DeleteFunc(slices.Clone(now.locations), func(other *Location) bool { return other == l })
	if len(rest) == 0 {
		delete(p.servers, normalize(l.Listen))
		_ = s.listener.Close()
		return s
	}
	closed := slices.DeleteFunc(slices.Clone(now.closed), func(c closedPath) bool { return time.Now().After(c.until) })
	s.setRoutes(rest, append(closed, closedPath{l.Path, time.Now().Add(reopenWindow)}))
	return nil
}

func (p *Ports) startServer(ctx context.Context, first *Location) (*server, error) {
	listener, err := sdk.Listen(ctx, first.Listen)
	if err != nil {
		return nil, err
	}
	s := &server{listener: listener, refuse: p.Refuse, doneCh: make(chan struct{}), connections: connectionLimit{open: map[net.Conn]*list.Element{}}}
	s.setRoutes([]*Location{first}, nil)
	if first.TLS != nil {
		listener = tls.NewListener(listener, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return tlsConfig(s.routes.Load().locations), nil }})
	}
	s.http = &http.Server{
		Handler: s, ConnContext: withConnection, ConnState: s.trackConnection, ErrorLog: log.New(serverLog{first.Env.Log}, "", 0),
		MaxHeaderBytes: MaxHeaderBytes, ReadTimeout: headerTimeout, WriteTimeout: WriteTimeout, IdleTimeout: idleTimeout,
		Protocols: new(http.Protocols), DisableGeneralOptionsHandler: true,
	}
	s.http.Protocols.SetHTTP1(true) // with one request per connection, the connection limit also limits memory
	go s.serve(listener)
	return s, nil
}

func (s *server) serve(listener net.Listener) {
	defer close(s.doneCh)
	if err := s.http.Serve(listener); !errors.Is(err, net.ErrClosed) && !errors.Is(err, http.ErrServerClosed) {
		for _, l := range s.routes.Load().locations {
			l.Env.ReportError(fmt.Errorf("stopped accepting connections: %w; restart the host", err))
		}
	}
}

func (s *server) stop() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if s.http.Shutdown(ctx) != nil {
		_ = s.http.Close()
	}
	<-s.doneCh
}

func (s *server) setRoutes(locations []*Location, closed []closedPath) {
	r := &routes{locations: locations, closed: closed}
	for _, l := range locations {
		r.maxConnections = max(r.maxConnections, l.MaxConnections)
	}
	s.routes.Store(r)
}

func (s *server) trackConnection(c net.Conn, state http.ConnState) {
	if excess := s.connections.track(c, state, s.routes.Load().maxConnections); excess != nil {
		drop(excess)
	}
}

// ServeHTTP implements http.Handler.
func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !isPlainPath(r.URL.Path) {
		s.refuse(w, r, http.StatusBadRequest)
		return
	}
	// Locations start after all of them have opened, so the routes are complete once one has started.
	s.routes.Load().locations[0].awaitStart()
	var superseded *Location
	for {
		l, closed := s.routes.Load().find(r.URL.Path)
		switch {
		case closed, l != nil && l == superseded:
			s.refuse(w, r, http.StatusServiceUnavailable)
			return
		case l == nil:
			s.refuse(w, r, http.StatusNotFound)
			return
		}
		l.awaitStart()
		if !sdk.Superseded(r.Context(), &l.Intake) {
			l.Serve(w, r)
			return
		}
		if hasHungUp(r) { // its caller has given up, and will send it again
			s.refuse(w, r, http.StatusServiceUnavailable)
			return
		}
		superseded = l
	}
}

// find returns the location with the best match for a path. closed means that a location with a
// better match is deployed but not open, or has just closed.
func (r *routes) find(path string) (found *Location, closed bool) {
	best := 0
	for _, l := range r.locations {
		if rank := matchRank(l.Path, path); rank > best {
			found, best = l, rank
		}
	}
	first := r.locations[0]
	for _, d := range first.Env.DeployedListeners() {
		if matchRank(cmp.Or(d.Path, first.ports.DefaultPath), path) > best && normalize(d.Listen) == normalize(first.Listen) {
			return nil, true
		}
	}
	return found, slices.ContainsFunc(r.closed, func(c closedPath) bool { return matchRank(c.path, path) > best && time.Now().Before(c.until) })
}

// matchRank returns 0 if a pattern does not match a path, and otherwise a higher number for a more
// specific pattern.
func matchRank(pattern, path string) int {
	parent, wildcard := strings.CutSuffix(pattern, "/*")
	switch {
	case !wildcard && pattern == path:
		return len(path) + 2
	case wildcard && (path == parent || strings.HasPrefix(path, parent+"/")):
		return len(parent) + 1
	}
	return 0
}

// isPlainPath reports whether a path is absolute and has no segments that a proxy or a destination
// could resolve to another path.
func isPlainPath(path string) bool {
	for segment := range strings.SplitSeq(path, "/") {
		if segment == "." || segment == ".." {
			return false
		}
	}
	return strings.HasPrefix(path, "/") && !strings.Contains(path, "//") && !strings.ContainsFunc(path, func(r rune) bool { return r < ' ' || r == '\\' })
}

// serverLog receives the log of net/http. Any port scan causes handshake errors.
type serverLog struct{ log *slog.Logger }

// Write implements io.Writer.
func (s serverLog) Write(line []byte) (int, error) {
	level := slog.LevelWarn
	if strings.HasPrefix(string(line), "http: TLS handshake error") {
		level = slog.LevelDebug
	}
	s.log.Log(context.Background(), level, "HTTP server error", "error", strings.TrimSpace(string(line)))
	return len(line), nil
}
