// Package popd is a small POP3 server for the demo and for tests.
//
// It serves one account with an in-memory maildrop (RFC 1939), and supports CAPA (RFC 2449),
// STLS or implicit TLS (RFC 2595), APOP and SASL PLAIN (RFC 5034). A session locks the maildrop
// exclusively, deletions take effect only at QUIT, and UIDLs are never changed or reused. The
// server can inject faults, and keeps a journal of commands so that a test can detect
// overlapping clients.
//
// It accepts only local clients, stores nothing on disk, and releases all resources on
// [Server.Stop]. It has no account management, quotas or hardening.
package popd

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
)

// TLSMode selects how the server uses TLS.
type TLSMode string

// The modes. With STLS a client that does not encrypt before it logs in is refused.
const (
	Plain    TLSMode = ""
	STLS     TLSMode = "stls"
	Implicit TLSMode = "implicit"
)

// defaultIdle is shorter than the ten minutes that RFC 1939 requires, so that a frozen client
// does not keep the demo's maildrop locked.
const defaultIdle = time.Minute

// Config configures [Start]. User is required.
type Config struct {
	// Addr is the listen address, which must be on loopback. The default is "127.0.0.1:0".
	Addr string
	// User and Password of the only account.
	User, Password string
	// TLS selects the mode. If Certificate is not set, Start generates one.
	TLS         TLSMode
	Certificate *tls.Certificate
	// IdleTimeout closes an idle session without applying its deletions. The default is one minute.
	IdleTimeout time.Duration
	// WithoutCAPA and WithoutUIDL disable those commands. WithoutSASL disables AUTH, and
	// WithoutAPOP omits the timestamp from the greeting.
	WithoutCAPA, WithoutUIDL, WithoutSASL, WithoutAPOP bool
	// WithoutPipelining omits the PIPELINING capability.
	WithoutPipelining bool
	// Capabilities are advertised in addition to the built-in ones.
	Capabilities []string
	// LoginDelay is the minimum time between logins (RFC 2449, 6.5), in whole seconds.
	LoginDelay time.Duration
	// Token, if set, reports whether an access token is valid. The server then offers only the
	// XOAUTH2 and OAUTHBEARER (RFC 7628) mechanisms.
	Token func(token string) bool
	// Log is called for every event on the session's goroutine, and must return quickly.
	Log func(Event)
}

// Server is a running server.
type Server struct {
	cfg     Config
	tls     *tls.Config
	pem     []byte
	journal journal
	drop    maildrop

	// running tracks the accept loops and sessions.
	running sync.WaitGroup

	mu       sync.Mutex
	addr     string       // set once listening
	listener net.Listener // nil while down
	conns    map[net.Conn]struct{}
	sessions uint32 // number started so far
	fault    func(Event) Fault
	stopped  bool
	ahead    int // the largest number of pipelined commands seen
}

// Start listens and serves until Stop.
func Start(cfg Config) (*Server, error) {
	if cfg.Addr == "" {
		cfg.Addr = "127.0.0.1:0"
	}
	if cfg.IdleTimeout <= 0 {
		cfg.IdleTimeout = defaultIdle
	}
	if err := checkLoopback(cfg.Addr); err != nil {
		return nil, err
	}
	if cfg.User == "" {
		return nil, errors.New("popd: a user is required")
	}
	s := &Server{cfg: cfg, conns: map[net.Conn]struct{}{}, journal: journal{log: cfg.Log}}
	if err := s.prepareTLS(); err != nil {
		return nil, err
	}
	if err := s.listen(cfg.Addr); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Server) prepareTLS() error {
	switch s.cfg.TLS {
	case Plain:
		return nil
	case STLS, Implicit:
	default:
		return fmt.Errorf("popd: TLS mode %q; want %q, %q or none", s.cfg.TLS, STLS, Implicit)
	}
	cert := s.cfg.Certificate
	if cert == nil {
		made, err := certificates.New(nil, nil)
		if err != nil {
			return fmt.Errorf("popd: create certificate: %w", err)
		}
		cert, s.pem = &made.Certificate, made.PEM()
	}
	s.tls = &tls.Config{Certificates: []tls.Certificate{*cert}, MinVersion: tls.VersionTLS12}
	return nil
}

func checkLoopback(addr string) error {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return fmt.Errorf("popd: address %q: %w", addr, err)
	}
	if ip := net.ParseIP(host); ip == nil || !ip.IsLoopback() {
		return fmt.Errorf("popd: address %q is not on loopback; use 127.0.0.1:PORT", addr)
	}
	return nil
}

func (s *Server) listen(addr string) error {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return fmt.Errorf("popd: listen on %s: %w", addr, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped || s.listener != nil {
		_ = l.Close()
		return errors.New("popd: already listening, or stopped")
	}
	s.listener, s.addr = l, l.Addr().String()
	s.running.Go(func() { s.accept(l) })
	return nil
}

// accept ends when its listener is closed.
func (s *Server) accept(l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		s.mu.Lock()
		if s.listener != l {
			s.mu.Unlock()
			_ = conn.Close()
			return
		}
		s.conns[conn] = struct{}{}
		s.sessions++
		n := s.sessions
		s.running.Go(func() { s.serve(conn, n) })
		s.mu.Unlock()
	}
}

// Addr is the address to connect to, as host:port. It stays the same after Down
// and Up.
func (s *Server) Addr() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.addr
}

// CertificatePEM returns the generated server certificate for clients to trust. It is nil if TLS
// is off or the caller supplied the certificate.
func (s *Server) CertificatePEM() []byte { return s.pem }

// Deliver adds an email to the maildrop and returns its UIDL. Only sessions that log in later
// see it. The bytes are stored unchanged, but POP3 adds a final line ending if there is none.
func (s *Server) Deliver(mail []byte) (uidl string) { return s.drop.deliver(mail) }

// Count returns the number of messages in the maildrop.
func (s *Server) Count() int { return s.drop.count() }

// Mails returns the messages in the maildrop, oldest first.
func (s *Server) Mails() [][]byte { return s.drop.mails() }

// Remove deletes a message, as a client using another protocol would, and reports whether it
// existed.
func (s *Server) Remove(uidl string) bool { return s.drop.remove(uidl) }

// Locked reports whether a session holds the maildrop.
func (s *Server) Locked() bool { return s.drop.isLocked() }

// Lock locks the maildrop until Unlock, as a stale session would. It returns false if a session
// holds the lock.
func (s *Server) Lock() bool { return s.drop.lock() }

// Unlock undoes Lock.
func (s *Server) Unlock() { s.drop.unlock() }

// Events returns a copy of the journal, oldest first: the last 100,000 events.
func (s *Server) Events() []Event { return s.journal.events() }

// Ahead returns the largest number of commands that a client sent before the first of them was
// answered.
func (s *Server) Ahead() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ahead
}

// noteAhead counts the commands pipelined behind the current one.
func (s *Server) noteAhead(waiting []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ahead = max(s.ahead, 1+bytes.Count(waiting, []byte{'\n'}))
}

// SetFault sets a function that chooses the fault to inject before each command. It is called on
// the sessions' goroutines. Nil disables faults.
func (s *Server) SetFault(f func(Event) Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = f
}

func (s *Server) faultFor(e Event) Fault {
	s.mu.Lock()
	f := s.fault
	s.mu.Unlock()
	if f == nil {
		return None
	}
	return f(e)
}

// DropSessions closes all sessions abruptly, as a server crash would, so nothing is deleted. The
// server keeps accepting new ones.
func (s *Server) DropSessions() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		_ = c.Close()
	}
}

// Down closes the listener and drops all sessions. The maildrop is preserved.
func (s *Server) Down() {
	s.mu.Lock()
	l := s.listener
	s.listener = nil
	s.mu.Unlock()
	if l != nil {
		_ = l.Close()
	}
	s.DropSessions()
}

// Up makes the server reachable again after Down, under the same address.
func (s *Server) Up() error { return s.listen(s.Addr()) }

// Stop stops the server and waits for all sessions to exit. It is idempotent.
func (s *Server) Stop() error {
	s.mu.Lock()
	s.stopped = true
	s.mu.Unlock()
	s.Down()
	s.running.Wait()
	return nil
}
