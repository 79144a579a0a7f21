// Package ftpd is a small FTP server for the demo and for tests.
//
// It serves one directory or in-memory file system to one user, over plain FTP or explicit or
// implicit TLS. It keeps a journal of commands, so that a test can detect overlapping clients.
// It accepts only local clients and releases all resources on [Server.Stop]. It has no account
// management, quotas or hardening.
package ftpd

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	ftpserver "github.com/fclairamb/ftpserverlib"
	"github.com/spf13/afero"
)

// TLSMode selects how the server uses TLS.
type TLSMode string

// The modes. In Explicit and Implicit mode a client that does not encrypt both
// channels is refused.
const (
	Plain    TLSMode = ""
	Explicit TLSMode = "explicit"
	Implicit TLSMode = "implicit"
)

// stopTimeout is how long Stop waits for sessions to exit.
const stopTimeout = 5 * time.Second

// Config configures [Start]. User and either Root or Fs are required.
type Config struct {
	// Addr is the listen address, which must be on loopback. The default is "127.0.0.1:0".
	Addr string
	// Root is the directory whose content is served.
	Root string
	// Fs is served instead of Root when set, such as afero.NewMemMapFs().
	Fs afero.Fs
	// User and Password of the only account.
	User, Password string
	// TLS selects the mode. If Certificate is not set, Start generates one.
	TLS         TLSMode
	Certificate *tls.Certificate
	// ClientCAs, if set, requires a client certificate from one of these CAs on both channels.
	ClientCAs *x509.CertPool
	// DisableMLSD disables MLSD and MLST, to mimic vsftpd.
	DisableMLSD bool
	// Log is called for every event on the session's goroutine, and must return quickly.
	Log func(Event)
	// WrapData, if set, wraps the listener of each passive data connection.
	WrapData func(net.Listener) (net.Listener, error)
}

// Server is a running server.
type Server struct {
	ftp     *ftpserver.FtpServer
	driver  *driver
	control *trackedListener
	addr    string
	pem     []byte
	serving sync.WaitGroup
	once    sync.Once
	stopErr error
}

// Start listens and serves until Stop.
func Start(cfg Config) (*Server, error) {
	if cfg.Addr == "" {
		cfg.Addr = "127.0.0.1:0"
	}
	if err := checkLoopback(cfg.Addr); err != nil {
		return nil, err
	}
	if cfg.User == "" {
		return nil, errors.New("ftpd: a user is required")
	}
	d, err := newDriver(cfg)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", cfg.Addr)
	if err != nil {
		return nil, fmt.Errorf("ftpd: listen on %s: %w", cfg.Addr, err)
	}
	s := &Server{driver: d, pem: d.pem, ftp: ftpserver.NewFtpServer(d)}
	s.control = &trackedListener{Listener: listener, plain: cfg.TLS == Plain, open: map[*trackedConn]struct{}{}}
	d.listen = s.control
	if cfg.TLS == Implicit {
		d.listen = tls.NewListener(s.control, d.tls)
	}
	if err := s.ftp.Listen(); err != nil {
		_ = listener.Close()
		return nil, fmt.Errorf("ftpd: %w", err)
	}
	s.addr = s.ftp.Addr()
	// Serve returns only after Stop, which reports the same error.
	s.serving.Go(func() { _ = s.ftp.Serve() })
	return s, nil
}

func checkLoopback(addr string) error {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return fmt.Errorf("ftpd: address %q: %w", addr, err)
	}
	if ip := net.ParseIP(host); ip == nil || !ip.IsLoopback() {
		return fmt.Errorf("ftpd: address %q is not on loopback; use 127.0.0.1:PORT", addr)
	}
	return nil
}

// Addr is the address to connect to, as host:port.
func (s *Server) Addr() string { return s.addr }

// CertificatePEM returns the generated server certificate for clients to trust. It is nil if TLS
// is off or the caller supplied the certificate.
func (s *Server) CertificatePEM() []byte { return s.pem }

// Events returns a copy of the journal, oldest first: the last 100,000 events.
func (s *Server) Events() []Event { return s.driver.journal.events() }

// Sessions is the number of clients connected now.
func (s *Server) Sessions() int { return s.driver.sessions() }

// DropSessions closes all sessions abruptly, as a server crash would. The server keeps accepting
// new ones.
func (s *Server) DropSessions() { s.control.cut() }

// Stop stops the server and waits for all sessions to exit. It is idempotent.
func (s *Server) Stop() error {
	s.once.Do(func() {
		if err := s.ftp.Stop(); err != nil && !errors.Is(err, ftpserver.ErrNotListening) {
			s.stopErr = fmt.Errorf("ftpd: stop: %w", err)
		}
		s.serving.Wait()
		s.control.cut()
		if !s.driver.waitIdle(stopTimeout) {
			s.stopErr = errors.Join(s.stopErr, errors.New("ftpd: stop: sessions did not end"))
		}
	})
	return s.stopErr
}
