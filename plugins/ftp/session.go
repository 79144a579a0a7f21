package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"path"
	"runtime"
	"strings"
	"sync"
	"time"

	ftpclient "github.com/jlaffaye/ftp"

	"github.com/fairlead-io/fairlead/plugins/ftp/internal/control"
	"github.com/fairlead-io/fairlead/sdk/files"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// The steps of connecting, as they appear in errors.
const (
	stepConnect = "connect to"
	stepLogin   = "log in to"
)

// leaveMax limits the wait for the server to close the connection after QUIT.
const leaveMax = 2 * time.Second

// session is a control connection that is logged in, with its data connection if there is one. Only
// one goroutine uses it at a time.
type session struct {
	end     *endpoint
	ftp     *ftpclient.ServerConn
	control *control.Conn
	trace   *trace
	tls     *tls.Config // has its own session cache
	// login is the login directory. It is set only if the endpoint uses relative directories.
	login string
	// borrowed is the current loan from the pool.
	borrowed *files.Borrowed
	// loggedIn makes run add the server's address to errors. Errors from connecting already
	// include it.
	loggedIn bool
	// pipelining means that replies to pipelined commands are outstanding.
	pipelining bool

	// State for the dial function, to which the library cannot pass our arguments.
	opCtx  context.Context
	record *bytes.Buffer // set while a listing is read
	links  []string      // links and other non-files in the last listing
	// truncation is set if the server reported that the last listing is incomplete.
	truncation error
	upload     bool // set while a file is sent
	// uploading is the data connection of the current upload.
	uploading *rollingConn
	// awaited is the pending active-mode data connection.
	awaited *rollingConn

	mu   sync.Mutex
	raw  map[*rollingConn]struct{}
	dead bool
}

// connect dials, starts TLS and logs in. All errors are [sdk.Disconnected], because no file has
// been touched yet.
func (e *endpoint) connect(ctx context.Context) (*session, error) {
	s := &session{end: e, trace: e.newTrace(), raw: map[*rollingConn]struct{}{}, opCtx: ctx}
	options := []ftpclient.DialOption{
		ftpclient.DialWithDialFunc(s.dial),
		ftpclient.DialWithLocation(e.zone),
		ftpclient.DialWithDisabledEPSV(e.props.DisableEPSV || e.props.Mode == modeActive),
		ftpclient.DialWithDisabledMLSD(e.withoutMLSD()),
		ftpclient.DialWithDisabledUTF8(e.names.charset != nil),
	}
	var err error
	if s.tls, err = e.props.tlsConfig(e.dialer); err != nil {
		return nil, e.connectError(stepConnect, err)
	}
	if s.tls != nil {
		// A data connection must resume the TLS session of its own control connection. A shared
		// cache could offer another's.
		s.tls.ClientSessionCache = tls.NewLRUClientSessionCache(1)
		options = append(options, ftpclient.DialWithTLS(s.tls))
	}
	step := stepConnect
	err = s.run(ctx, func() error {
		conn, err := ftpclient.Dial(e.addr, options...)
		if err != nil {
			return err
		}
		s.ftp, step = conn, stepLogin
		if err := conn.Login(e.props.User, e.props.Password.Reveal()); err != nil {
			return err
		}
		return s.askLogin()
	})
	if err != nil {
		s.kill()
		return nil, e.connectError(step, err)
	}
	s.loggedIn = true
	return s, nil
}

// dial is called by the library: first for the control connection, then for
// every data connection.
func (s *session) dial(network, addr string) (net.Conn, error) {
	if s.awaited != nil {
		raw := s.awaited
		s.awaited = nil
		return s.dataConn(raw), nil
	}
	dial := s.end.dialer.DialContext
	if s.ftp != nil {
		dial = s.dialData
	}
	conn, err := dial(s.opCtx, network, addr)
	if err != nil {
		return nil, err
	}
	raw := s.track(conn)
	if raw == nil {
		return nil, net.ErrClosed
	}
	if s.ftp != nil {
		return s.dataConn(raw), nil
	}
	s.control, err = s.secure(raw)
	if err != nil {
		_ = raw.Close()
		return nil, err
	}
	s.control.Intercept, s.control.Charset = s.intercept, s.end.names
	return s.control, nil
}

// track registers a socket to be closed with the session. If the session is already dead, it
// closes the socket and returns nil.
func (s *session) track(conn net.Conn) *rollingConn {
	raw := &rollingConn{Conn: conn, timeout: s.end.props.Timeout.D()}
	raw.closed = func() { s.forget(raw) }
	if !s.remember(raw) {
		_ = conn.Close()
		return nil
	}
	return raw
}

// intercept handles the library commands that must be replaced or extended; see [control.Conn].
func (s *session) intercept(line string) (reply string, err error) {
	if line == "PASV" && s.end.props.Mode == modeActive {
		return s.goActive()
	}
	if line == "FEAT" {
		return s.features()
	}
	if verb, _, _ := strings.Cut(line, " "); verb == "USER" || verb == "PASS" {
		return s.logIn(line)
	}
	return "", nil
}

// secure wraps a socket as a control connection, with TLS if configured.
func (s *session) secure(raw net.Conn) (*control.Conn, error) {
	switch s.end.props.TLS {
	case tlsExplicit, netconf.TLSRequired:
		return control.StartTLS(raw, s.tls, s.trace.wrap)
	case tlsImplicit:
		conn := tls.Client(raw, s.tls)
		return control.New(s.trace.wrap(conn)), conn.Handshake()
	}
	return control.New(s.trace.wrap(raw)), nil
}

func (s *session) remember(c *rollingConn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dead {
		return false
	}
	s.raw[c] = struct{}{}
	return true
}

func (s *session) forget(c *rollingConn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.raw, c)
}

// kill closes the sockets immediately, which unblocks every call on them. It is idempotent and
// safe to call from any goroutine.
func (s *session) kill() {
	s.mu.Lock()
	s.dead = true
	open := make([]*rollingConn, 0, len(s.raw))
	for c := range s.raw {
		open = append(open, c)
	}
	s.mu.Unlock()
	for _, c := range open {
		_ = c.Close()
	}
}

func (s *session) isDead() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.dead
}

// quit sends QUIT and closes the connection without waiting for the reply.
func (s *session) quit() {
	if !s.isDead() {
		_ = s.ftp.Quit()
	}
	s.kill()
}

// quitAndWait also waits briefly for the server to close the connection, because the server counts
// the connection until then.
func (s *session) quitAndWait() {
	limit := time.AfterFunc(leaveMax, s.kill)
	defer limit.Stop()
	if !s.isDead() {
		if _, _, err := s.command("QUIT"); err == nil {
			_, _ = io.Copy(io.Discard, s.control) // returns when the server closes the connection
		}
	}
	s.kill()
}

// run calls do, and closes the sockets if ctx is canceled so that do returns promptly. Any error
// other than a plain refusal kills the session, because replies may still be in flight.
func (s *session) run(ctx context.Context, do func() error) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	s.opCtx = ctx
	stop := context.AfterFunc(ctx, s.kill)
	err := truncateError(recoverPanic(do))
	if s.loggedIn {
		err = s.end.at(err)
	}
	if !stop() {
		s.kill()
		if err == nil {
			// do finished before the cancellation.
			return nil
		}
		return withCause(ctx, err)
	}
	if err != nil && (!isRefusal(err) || s.pipelining) {
		s.kill()
	}
	return err
}

// recoverPanic converts a panic into an error. The library panics on some malformed replies, and
// an unreleased session would hold its slot forever.
func recoverPanic(do func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("malformed server reply, or a bug in this adapter: panic: %v, %s", p, panicPlace())
		}
	}()
	return do()
}

// panicPlace names the functions in which a panic happened, innermost first.
func panicPlace() string {
	var callers [16]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers[:])])
	var names []string
	for frame, more := frames.Next(); more; frame, more = frames.Next() {
		if !strings.HasPrefix(frame.Function, "runtime.") {
			names = append(names, fmt.Sprintf("%s:%d", path.Base(frame.Function), frame.Line))
		}
	}
	return "in " + strings.Join(names[min(2, len(names)):min(6, len(names))], ", ")
}

// askLogin records the login directory, against which relative directories are resolved. It must
// run before the first CWD.
func (s *session) askLogin() error {
	if !s.end.relative {
		return nil
	}
	login, err := s.ftp.CurrentDir()
	if err != nil {
		return fmt.Errorf("get login directory: %w", err)
	}
	// RFC 959: a quote in the name is doubled.
	login = strings.ReplaceAll(login, `""`, `"`)
	if !strings.HasPrefix(login, "/") {
		return fmt.Errorf("the login directory %q is not an absolute path; configure directories with a leading slash", login)
	}
	s.login = login
	return nil
}

// absolute resolves dir against the login directory.
func (s *session) absolute(dir string) string {
	if strings.HasPrefix(dir, "/") {
		return path.Clean(dir)
	}
	return path.Join(s.login, dir)
}
