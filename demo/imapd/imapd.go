// Package imapd is a small IMAP server for tests.
//
// It serves one in-memory account using the go-imap library, records client commands, and can
// inject faults at a chosen command or byte. It accepts only local clients. [Server.Down]
// releases all resources, except for library sessions blocked on a lock held by a client that
// disconnected in the middle of a message.
package imapd

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"net"
	"strings"
	"sync"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapserver"
	"github.com/emersion/go-imap/v2/imapserver/imapmemserver"
)

// Config configures [Start].
type Config struct {
	// User and Password of the only account.
	User, Password string
	// Mailboxes are created in addition to INBOX.
	Mailboxes []string
	// Capabilities are advertised in addition to IMAP4rev1.
	Capabilities []imap.Cap
}

// Server is a running server.
type Server struct {
	// Account holds the mailboxes.
	Account *imapmemserver.User

	store *imapmemserver.Server
	caps  imap.CapSet

	mu     sync.Mutex
	addr   string
	server *imapserver.Server // nil while down
	listen net.Listener
	served chan struct{} // closed when the server has ended
	conns  map[*conn]bool
	heard  []string // commands from all clients
	// silentAt makes the server stop responding at the first command that contains it.
	silentAt string
	// cutAfter closes a connection after it has sent this many bytes. Zero disables it.
	cutAfter int
	watch    func(command string) bool
}

// Start listens on loopback and serves until Down.
func Start(cfg Config) (*Server, error) {
	s := &Server{
		Account: imapmemserver.NewUser(cfg.User, cfg.Password), store: imapmemserver.New(),
		caps: imap.CapSet{imap.CapIMAP4rev1: {}}, addr: "127.0.0.1:0", conns: map[*conn]bool{},
	}
	for _, c := range cfg.Capabilities {
		s.caps[c] = struct{}{}
	}
	for _, name := range append([]string{"INBOX"}, cfg.Mailboxes...) {
		if err := s.Account.Create(name, nil); err != nil {
			return nil, fmt.Errorf("imapd: create mailbox %s: %w", name, err)
		}
	}
	s.store.AddUser(s.Account)
	return s, s.Up()
}

// Up makes the server reachable again after Down, under the same address.
func (s *Server) Up() error {
	l, err := net.Listen("tcp", s.Addr())
	if err != nil {
		return fmt.Errorf("imapd: listen: %w", err)
	}
	server := imapserver.New(&imapserver.Options{
		NewSession: func(*imapserver.Conn) (imapserver.Session, *imapserver.GreetingData, error) {
			return s.store.NewSession(), nil, nil
		},
		Caps:         s.caps,
		InsecureAuth: true,
		Logger:       log.New(io.Discard, "", 0),
	})
	served := make(chan struct{})
	s.mu.Lock()
	s.addr, s.server, s.listen, s.served = l.Addr().String(), server, l, served
	s.mu.Unlock()
	go func() { // stopped by Down
		defer close(served)
		_ = server.Serve(&listener{l, s})
	}()
	return nil
}

// Down makes the server unreachable and closes all connections. The mailboxes are preserved.
func (s *Server) Down() {
	s.mu.Lock()
	server, listen, served := s.server, s.listen, s.served
	s.server = nil
	s.mu.Unlock()
	if server == nil {
		return
	}
	_ = server.Close()
	_ = listen.Close() // the server does not close it if it was stopped before serving
	<-served
	s.DropSessions()
}

// DropSessions closes all connections abruptly.
func (s *Server) DropSessions() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		_ = c.Close()
	}
	clear(s.conns)
}

// Addr is the address to connect to, as host:port.
func (s *Server) Addr() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.addr
}

// Deliver adds an email to a mailbox.
func (s *Server) Deliver(mailbox string, mail []byte, options imap.AppendOptions) (imap.UID, error) {
	data, err := s.Account.Append(mailbox, literal{bytes.NewReader(mail)}, &options)
	if err != nil {
		return 0, fmt.Errorf("imapd: deliver to %s: %w", mailbox, err)
	}
	return data.UID, nil
}

type literal struct{ *bytes.Reader }

func (l literal) Size() int64 { return l.Reader.Size() }

// Commands counts the commands that contain a text.
func (s *Server) Commands(text string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for _, line := range s.heard {
		if strings.Contains(line, text) {
			n++
		}
	}
	return n
}

// SilentAt makes the server stop responding to a client at its first command that contains the
// text. With GREETING, it never responds.
func (s *Server) SilentAt(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.silentAt = text
}

// CutAfter closes connections after they have sent the given number of bytes. Zero disables it.
func (s *Server) CutAfter(sent int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cutAfter = sent
}

// Watch registers a function that is called synchronously before each command. If it returns
// false, the connection is closed and the command has no effect.
func (s *Server) Watch(f func(command string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watch = f
}
