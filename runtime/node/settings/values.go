package settings

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/control/rehearsal"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// cacheFile, in the data directory, has the last known values. A starting node needs them
// before it opens the ledger.
const cacheFile = "settings.json"

// cached is the content of cacheFile.
type cached struct {
	Revision uint64               `json:"revision"`
	Values   config.ClusterValues `json:"values"`
}

// Effective is a node's configuration with the cluster's values applied. It is immutable.
type Effective struct {
	*config.Node
	Values config.ClusterValues
	// Err explains why some of the values cannot be applied on this node.
	Err error
}

func readCache(file *config.Node) (c cached, err error) {
	data, err := os.ReadFile(filepath.Join(file.Node.DataDir, cacheFile))
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err == nil && json.Unmarshal(data, &c) != nil { // do not wrap the error, which may quote a password
		return cached{}, errors.New(cacheFile + " is damaged")
	}
	return c, err
}

// LastKnown returns the configuration that a node would start with. It needs no running node.
func LastKnown(file *config.Node) *Effective {
	c, err := readCache(file)
	node, misfit := file.WithCluster(c.Values)
	return &Effective{Node: node, Values: c.Values, Err: errors.Join(err, misfit)}
}

// Forget deletes a stopped node's cached values. Call it when replacing the node's ledger.
func Forget(file *config.Node) error {
	return os.RemoveAll(filepath.Join(file.Node.DataDir, cacheFile))
}

func (s *Settings) loadCache() {
	var err error
	if s.known, err = readCache(s.file); err != nil {
		s.log.Warn("cannot read the last known cluster settings; the HTTP API requires a token until the node has rejoined", "error", err)
		s.unknown, s.unsaved = true, true
	}
	s.applyLocked()
}

func (s *Settings) applyLocked() {
	values := s.known.Values
	if s.rehearsal {
		values = rehearsal.Settings(values)
	}
	node, err := s.file.WithCluster(values)
	if err != nil {
		s.log.Error("a cluster setting cannot be applied on this node", "error", err)
	}
	credential.Declare(node.Masking.Names)
	s.effective.Store(&Effective{Node: node, Values: s.known.Values, Err: err})
}

// Current returns the configuration in effect. It reads the replica, so that no request sees a
// state of the ledger together with older settings.
func (s *Settings) Current() *Effective {
	if s.ledger == nil { // the node is still starting
		return s.effective.Load()
	}
	incarnation := s.cfg.Incarnation()
	s.mu.Lock()
	defer s.mu.Unlock()
	changed := false
	s.ledger.View(func(state *pb.State) {
		// This process has registered, so the replica has everything from before its start.
		s.caughtUp = s.caughtUp || state.GetSessions()[incarnation] != nil
		// Until then the log is being replayed, and may have older values than the cache.
		stored := state.GetSettings()
		if changed = stored.GetRevision() > s.known.Revision || s.caughtUp && !maps.Equal(stored.GetValues(), s.known.Values); changed {
			s.known = cached{stored.GetRevision(), maps.Clone(stored.GetValues())}
		}
	})
	if changed {
		s.applyLocked()
		s.saveLocked()
		s.log.Info("cluster settings applied", "revision", s.known.Revision)
	}
	return s.effective.Load()
}

// HideCredentials returns message properties without credentials, including those in
// masking.names. It runs for every message, so it takes no lock.
func (s *Settings) HideCredentials(properties map[string]string) map[string]string {
	return credential.Names(s.effective.Load().Masking.Names).Properties(properties)
}

func (s *Settings) saveLocked() {
	data, err := json.Marshal(s.known)
	if err == nil {
		err = durable.Replace(filepath.Join(s.file.Node.DataDir, cacheFile), data)
	}
	if err != nil && !s.unsaved {
		s.log.Error("cannot save the cluster settings for the next start; retrying", "error", err)
	}
	s.unsaved = err != nil
}

// refresh is like Current, but also retries a failed write of the cache.
func (s *Settings) refresh() (current *Effective, caughtUp bool) {
	current = s.Current()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unsaved && s.caughtUp {
		s.saveLocked()
	}
	return current, s.caughtUp
}

// catchUpWithin limits how long an anonymous request waits for a starting node's replica.
const catchUpWithin = 5 * time.Second

// RequiresToken reports whether the HTTP API rejects anonymous requests.
//
// Authentication may have been turned on while this node was down, or before it joined. So a
// node that has found a leader catches up before it responds. Without a leader, the last known
// settings apply.
func (s *Settings) RequiresToken(ctx context.Context) bool {
	closed := func() bool { return s.Current().RequiresAuthentication() }
	settled := func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.caughtUp || s.lagging
	}
	if !closed() && !settled() && s.ledger.Leader() != "" {
		waiting, cancel := context.WithTimeout(ctx, catchUpWithin)
		defer cancel()
		err := s.peers.Await(waiting, func() bool { return closed() || settled() })
		if ctx.Err() != nil {
			return true
		}
		if err != nil {
			s.stopWaiting()
		}
	}
	if closed() {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.unknown && !s.caughtUp
}

// stopWaiting gives up on a replica that is not catching up, for example because its disk is
// full. The node's status and metrics stay available under the last known settings, if it ever
// had any.
func (s *Settings) stopWaiting() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lagging, s.unknown = true, s.unknown || s.cfg.NewDisk
}

// Notify returns the notify section in effect, and a function that resolves its references.
func (s *Settings) Notify() (config.NotifySection, func(context.Context) (config.NotifySection, error)) {
	e := s.Current()
	return e.Notify, func(ctx context.Context) (config.NotifySection, error) {
		if !e.Values.HasSection("notify") { // the other keys were resolved when the node file was loaded
			return s.cfg.Resolver.NotifyConnection(ctx, e.Notify)
		}
		return s.cfg.Resolver.Notify(ctx, e.Notify)
	}
}
