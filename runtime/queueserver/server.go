package queueserver

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// refreshInterval is how often the peer addresses are refreshed.
	refreshInterval = time.Second
	// The restart delay doubles from minBackoff to maxBackoff while the program keeps exiting.
	minBackoff = time.Second
	maxBackoff = 30 * time.Second
	// reportTimeout is how long the program may go without reporting before it is killed. It
	// allows for a slow disk.
	reportTimeout = time.Minute
	// stopTimeout limits a graceful shutdown.
	stopTimeout = 8 * time.Second
)

// Config configures New.
type Config struct {
	// Node, Disk and Cluster name the server, see ServerName.
	Node, Disk, Cluster string
	// Dirs are the directories to search for the program.
	Dirs []string
	// Copies, if not nil, saves a copy of the program, so that a restart runs the same version.
	Copies *bincopy.Store
	// Dir is the directory of the queues.
	Dir string
	// Listen is the address for other servers. Servers is the cluster size, or 0 for as many as
	// join.
	Listen   string
	Servers  int
	MaxBytes int64
	// FastElections shortens the election timeouts, for servers at one site.
	FastElections bool
	// Secret is the shared secret with which nodes authenticate each other. CAFile, CertFile and
	// KeyFile are the paths of the node's certificates. All are optional.
	Secret                    []byte
	CAFile, CertFile, KeyFile string
	// Peers returns the nodes that run queue servers. Members returns the names of all servers
	// in the cluster, running or not, or nil if unknown.
	Peers   func() []Peer
	Members func() []string
	// Witnesses returns the sorted names of the servers that run on witnesses. Optional.
	Witnesses func() []string
	// Revoked returns when each removed node was removed. Optional.
	Revoked func() map[string]time.Time
	// Import returns the state after a restore or a recovery, once it is known. Optional.
	Import func() (_ Import, known bool)
	// ClientListen is the address for applications, and Tokens returns their credentials. Optional.
	ClientListen string
	Tokens       func() []Token
	Log          *slog.Logger
}

// Status is the server's health.
type Status struct {
	// State is running, starting or failed. Reason explains why the server is not running.
	State  string
	Reason string
	Report
	// Resets maps queues that recently lost their messages to the time of detection.
	Resets map[string]time.Time
}

// Server keeps the program running. Create it with New.
type Server struct {
	cfg    Config
	resets *resetDetector // used only by Run
	// program is the program's first version that has started and reported. Used only by Run.
	program *bincopy.Program

	mu     sync.Mutex
	status Status
	access protocol.QueueAccess // Address is empty while the program is not running
}

// New returns a server that Run starts.
func New(cfg Config) *Server {
	if cfg.Revoked == nil {
		cfg.Revoked = func() map[string]time.Time { return nil }
	}
	if cfg.Witnesses == nil {
		cfg.Witnesses = func() []string { return nil }
	}
	if cfg.Import == nil {
		cfg.Import = func() (Import, bool) { return Import{}, true }
	}
	if cfg.Tokens == nil {
		cfg.Tokens = func() []Token { return nil }
	}
	return &Server{cfg: cfg, status: Status{State: "starting", Reason: "is being started"}}
}

// Status returns the server's current status.
func (s *Server) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

// Access returns the server's address and credentials, which change on every restart.
func (s *Server) Access() (protocol.QueueAccess, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.access.Address == "" {
		return s.access, errors.New("the queue server is not running")
	}
	return s.access, nil
}

func (s *Server) setAccess(a protocol.QueueAccess) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.access = a
}

func (s *Server) set(st Status) {
	st.Losses = s.resets.recentLosses()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = st
}

// AccessFile returns the path of the file from which adapters read the address and credentials.
func (s *Server) AccessFile() string { return filepath.Join(s.cfg.Dir, "access.json") }

// Run keeps the program running until ctx is done, then stops it.
func (s *Server) Run(ctx context.Context) {
	s.resets = openResetDetector(Storage(s.cfg.Dir).positionsFile(), s.cfg.Log)
	failures := 0
	for ctx.Err() == nil {
		began := time.Now()
		err := s.runOnce(ctx)
		if ctx.Err() != nil {
			return
		}
		var waits *notReadyError
		if errors.As(err, &waits) {
			s.set(Status{State: "starting", Reason: err.Error()})
			pause.For(ctx, refreshInterval)
			continue
		}
		if time.Since(began) > maxBackoff {
			failures = 0
		}
		delay := pause.Doubling(minBackoff, maxBackoff, failures)
		s.set(Status{State: "failed", Reason: err.Error()})
		s.cfg.Log.Error("queue server is not running", "error", err, "again_in", delay)
		pause.For(ctx, delay)
		failures++
	}
}

// notReadyError means that the server cannot start yet.
type notReadyError struct{ error }

// runOnce runs the program and returns the reason why it exited.
func (s *Server) runOnce(ctx context.Context) error {
	path, err := s.programPath()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(s.cfg.Dir, 0o700); err != nil {
		return err
	}
	state, known := s.cfg.Import()
	if !known { // the store may be from before a recovery
		return &notReadyError{errors.New("is waiting for the node to join the cluster")}
	}
	if len(state.Awaited) > 0 {
		return &notReadyError{state.awaitError()}
	}
	if err := Storage(s.cfg.Dir).enter(state); err != nil {
		return err
	}
	if err := checkDir(s.cfg.Dir, s.cfg.Servers); err != nil {
		return err
	}
	settings, err := s.settings()
	if err != nil {
		return err
	}
	if err := s.checkStore(ctx); err != nil {
		return err
	}
	p, err := start(path, settings, s.cfg.Log)
	if err != nil {
		return err
	}
	defer func() {
		exited := p.stop(stopTimeout)
		_ = os.Remove(s.AccessFile())
		s.setAccess(protocol.QueueAccess{})
		if !exited {
			return
		}
		if err := Storage(s.cfg.Dir).store().Seal(); err != nil {
			s.cfg.Log.Warn("cannot record the checksums of the queue files", "error", err)
		}
	}()
	return s.supervise(ctx, p, settings)
}

// supervise processes the program's reports and sends it changed settings until it exits.
func (s *Server) supervise(ctx context.Context, p *process, settings Settings) error {
	tick := time.NewTicker(refreshInterval)
	defer tick.Stop()
	heard, address, told := time.Now(), "", settings
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case r, ok := <-p.reports:
			if !ok {
				return p.exitError()
			}
			heard = time.Now()
			if s.program == nil {
				s.saveProgram(p.cmd.Path)
			}
			if err := s.resets.record(r.Losses); err != nil {
				s.cfg.Log.Warn("cannot save the lost messages", "error", err)
			}
			if len(r.Damage) > 0 {
				return Storage(s.cfg.Dir).markDamaged(r.Damage)
			}
			if settings.Import.Pending {
				settings.Replicas = s.replicasFor(r)
				s.set(settings.Import.status(r))
				continue
			}
			// The count never falls: a queue created while a server is down needs all replicas, too.
			if want := s.replicasFor(r); r.Address != address || want > settings.Replicas {
				settings.Replicas = max(settings.Replicas, want)
				if err := s.writeAccess(r.Address, settings); err != nil {
					return err
				}
				address = r.Address
			}
			st := Status{State: "running", Report: r, Resets: s.resets.observe(s.resets.withoutDeleted(r.Positions, r.Deleted), time.Now())}
			if !r.Ready {
				st.State, st.Reason = "starting", r.Problem
			}
			s.set(st)
		case <-tick.C:
			if time.Since(heard) > reportTimeout {
				return fmt.Errorf("killed the queue server after %v without a status report", reportTimeout)
			}
			if settings = s.refreshed(settings); !reflect.DeepEqual(settings, told) {
				told = settings
				if err := p.send(settings); err != nil {
					return err
				}
			}
		}
	}
}

// replicasFor returns the number of replicas for new queues. A node counts as soon as it is alive,
// so that no queue starts with one replica while the third server is still connecting.
func (s *Server) replicasFor(r Report) int {
	if s.cfg.Servers != 0 {
		return replicas(s.cfg.Servers)
	}
	alive := 0
	for _, p := range s.cfg.Peers() {
		if p.Alive {
			alive++
		}
	}
	return replicas(max(alive, r.Servers))
}

// refreshed returns the settings with the current servers and credentials. Unreachable servers
// are kept.
func (s *Server) refreshed(old Settings) Settings {
	if len(old.Routes) > 0 {
		if all, err := routes(s.cfg.Peers(), s.cfg.Servers, true); err == nil {
			old.Routes = all
		}
		old.Members, old.Witnesses, old.Revoked = s.cfg.Members(), s.cfg.Witnesses(), s.cfg.Revoked()
	}
	old.Tokens = s.cfg.Tokens()
	old.Import, _ = s.cfg.Import()
	if renewed, err := s.withCertificates(old); err == nil {
		if _, err := tls.X509KeyPair(renewed.Cert, renewed.Key); err == nil || len(renewed.Cert) == 0 { // skip files that are partly written
			return renewed
		}
	}
	return old
}

func (s *Server) settings() (Settings, error) {
	all, err := routes(s.cfg.Peers(), s.cfg.Servers, natsstore.Dir(s.cfg.Dir).WasClustered())
	if err != nil {
		return Settings{}, &notReadyError{err}
	}
	password := make([]byte, 24)
	_, _ = rand.Read(password) // never fails
	shared := hmac.New(sha256.New, s.cfg.Secret)
	shared.Write([]byte("queue servers of " + s.cfg.Cluster))
	state, _ := s.cfg.Import()
	shared.Write([]byte(state.Generation)) // keeps out the servers of earlier generations
	out := Settings{
		Name: ServerName(s.cfg.Node, s.cfg.Disk), Cluster: s.cfg.Cluster, Dir: s.cfg.Dir, MaxBytes: s.cfg.MaxBytes,
		User: "fairlead", Password: hex.EncodeToString(password), Listen: s.cfg.Listen, Routes: all,
		RoutePassword: hex.EncodeToString(shared.Sum(nil)), Members: s.cfg.Members(), Replicas: replicas(s.cfg.Servers),
		Revoked: s.cfg.Revoked(), ClientListen: s.cfg.ClientListen, Tokens: s.cfg.Tokens(),
		Witnesses: s.cfg.Witnesses(), FastElections: s.cfg.FastElections, Import: state,
	}
	return s.withCertificates(out)
}

// withCertificates returns the settings with the current certificates.
func (s *Server) withCertificates(out Settings) (_ Settings, err error) {
	if s.cfg.CAFile == "" {
		return out, nil
	}
	for _, f := range []struct {
		path string
		into *[]byte
	}{{s.cfg.CAFile, &out.CA}, {s.cfg.CertFile, &out.Cert}, {s.cfg.KeyFile, &out.Key}} {
		if *f.into, err = os.ReadFile(f.path); err != nil {
			return out, fmt.Errorf("read certificates from the tls section: %w", err)
		}
	}
	return out, nil
}

// writeAccess writes the file with the address and credentials for adapters.
func (s *Server) writeAccess(address string, settings Settings) error {
	if address == "" {
		return nil
	}
	access := protocol.QueueAccess{Address: address, User: settings.User, Password: settings.Password, Replicas: settings.Replicas}
	s.setAccess(access)
	return durable.ReplaceUnsynced(s.AccessFile(), func(f *os.File) error { return json.NewEncoder(f).Encode(access) })
}
