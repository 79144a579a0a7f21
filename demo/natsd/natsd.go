// Package natsd runs an in-process NATS server with JetStream, for `fairlead demo` and for
// tests. It has one node and one account, and by default no TLS or authentication, so use it
// only on loopback.
//
// Start returns once the server accepts clients and has recovered its streams. Stop returns once
// all data is written and the server's goroutines have been signaled to exit. A server restarted
// with the same directory and address has the same streams and consumers. Like any NATS server,
// it acknowledges messages before fsync unless SyncAlways is set, so they may not survive a
// power failure.
package natsd

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

// MaxMaxPayload is the upper limit for Config.MaxPayload, in bytes.
const MaxMaxPayload = 64 << 20

// startTimeout is how long Start waits for recovery and the listener.
const startTimeout = 30 * time.Second

// Config configures [Start].
type Config struct {
	// Addr is the listen address, as host:port. The default is 127.0.0.1:0. Port 0 selects a
	// free port, which Server.Addr reports.
	Addr string
	// Dir is the required storage directory. It is created if it does not exist.
	Dir string
	// MaxPayload is the largest message, headers included, in bytes; at most
	// MaxMaxPayload. 0 means the broker's own default of 1 MiB.
	MaxPayload int
	// SyncAlways makes the broker sync every message before it acknowledges it.
	SyncAlways bool
	// User and Password, if set, are required from every client.
	User, Password string
	// TLS, if set, makes the server require TLS.
	TLS *tls.Config
}

// Server is a running broker. Its methods may be called from several goroutines.
type Server struct {
	s *server.Server
}

// Start starts a broker and returns when it accepts clients.
func Start(cfg Config) (*Server, error) {
	opts, err := options(cfg)
	if err != nil {
		return nil, err
	}
	if err := free(opts); err != nil {
		return nil, err
	}
	s, err := server.NewServer(opts)
	if err != nil {
		return nil, fmt.Errorf("start broker: %w", err)
	}
	s.Start() // does not block
	if !s.ReadyForConnections(startTimeout) {
		s.Shutdown()
		s.WaitForShutdown()
		return nil, fmt.Errorf("start broker: not ready on %s within %s; is the address in use?", cfg.Addr, startTimeout)
	}
	return &Server{s}, nil
}

func options(cfg Config) (*server.Options, error) {
	if cfg.Dir == "" {
		return nil, errors.New("start broker: a directory is required")
	}
	if cfg.MaxPayload < 0 || cfg.MaxPayload > MaxMaxPayload {
		return nil, fmt.Errorf("start broker: max payload is %d bytes; the limit is %d", cfg.MaxPayload, MaxMaxPayload)
	}
	if cfg.Addr == "" {
		cfg.Addr = "127.0.0.1:0"
	}
	host, portText, err := net.SplitHostPort(cfg.Addr)
	if err != nil {
		return nil, fmt.Errorf("start broker: address %q: %w", cfg.Addr, err)
	}
	port, err := strconv.Atoi(portText)
	if err != nil || port < 0 || port > 65535 {
		return nil, fmt.Errorf("start broker: address %q: port is not a number between 0 and 65535", cfg.Addr)
	}
	if port == 0 {
		port = server.RANDOM_PORT
	}
	return &server.Options{
		TLS:                    cfg.TLS != nil,
		TLSConfig:              cfg.TLS,
		Host:                   host,
		Port:                   port,
		JetStream:              true,
		StoreDir:               cfg.Dir,
		MaxPayload:             int32(cfg.MaxPayload),
		SyncAlways:             cfg.SyncAlways,
		Username:               cfg.User,
		Password:               cfg.Password,
		NoLog:                  true,
		NoSigs:                 true,
		DisableJetStreamBanner: true,
	}, nil
}

// free checks that the address is available. The broker would only log the error and never
// become ready.
func free(opts *server.Options) error {
	port := max(opts.Port, 0)
	l, err := net.Listen("tcp", net.JoinHostPort(opts.Host, strconv.Itoa(port)))
	if err != nil {
		return fmt.Errorf("start broker: %w", err)
	}
	return l.Close()
}

// Addr is the address that the broker listens on, as host:port.
func (s *Server) Addr() string { return s.s.Addr().String() }

// URL is what clients connect to, as nats://host:port, without credentials.
func (s *Server) URL() string { return "nats://" + s.Addr() }

// Stop closes all connections and stops the broker. It is idempotent.
func (s *Server) Stop() {
	s.s.Shutdown()
	s.s.WaitForShutdown()
}
