// Package replicas keeps copies of other nodes' message histories, so that a history survives the
// loss of its node.
//
// The live members form a ring in name order, and each one pulls new steps from its predecessor.
// The origin keeps no state about its replica and never waits for it. Each origin has its own
// store, so that copying a new predecessor's history cannot evict that of a lost node.
package replicas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// maxOrigins is the maximum number of nodes whose history one node stores, besides its own.
const maxOrigins = 3

// replica is the copy of one node's history.
type replica struct {
	store *tracking.Store
	// Only Run uses these fields.
	cursor  *tracking.Cursor // nil until it has been read from the store
	updated time.Time
}

// Set holds a node's replicas. Safe for concurrent use.
type Set struct {
	log *slog.Logger

	mu       sync.Mutex
	cfg      tracking.Config // Dir has a subdirectory for each origin
	byOrigin map[string]*replica
	closed   bool
}

// Open opens the replicas in cfg.Dir. The limits in cfg apply to each of them. An unreadable
// replica is skipped.
func Open(cfg tracking.Config) *Set {
	s := &Set{log: cfg.Log, cfg: cfg, byOrigin: map[string]*replica{}}
	entries, err := os.ReadDir(cfg.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return s
	}
	for _, e := range entries {
		if info, failed := e.Info(); failed == nil && e.IsDir() {
			r, failed := s.open(e.Name())
			if err = errors.Join(err, failed); failed == nil {
				r.updated = info.ModTime()
			}
		}
	}
	if err != nil {
		s.log.Warn("cannot open the replica of another node's message history", "dir", cfg.Dir, "error", err)
	}
	return s
}

// open returns the replica of an origin, and creates it if necessary.
func (s *Set) open(origin string) (*replica, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch r := s.byOrigin[origin]; {
	case s.closed:
		return nil, tracking.ErrClosed
	case r != nil:
		return r, nil
	case !filepath.IsLocal(origin) || filepath.Base(origin) != origin:
		return nil, fmt.Errorf("invalid node name %q", origin)
	}
	cfg := s.cfg
	cfg.Dir = filepath.Join(cfg.Dir, origin)
	store, err := tracking.Open(cfg)
	if err != nil {
		return nil, err
	}
	s.byOrigin[origin] = &replica{store: store}
	return s.byOrigin[origin], nil
}

func (s *Set) all() map[string]*replica {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.byOrigin)
}

// Stores returns the replicas' stores. A store may be closed at any time.
func (s *Set) Stores() (stores []*tracking.Store) {
	for _, r := range s.all() {
		stores = append(stores, r.store)
	}
	return stores
}

// Stats describes each replica that has any steps, by origin.
func (s *Set) Stats() map[string]tracking.Stats {
	all := map[string]tracking.Stats{}
	for origin, r := range s.all() {
		if stats := r.store.Stats(); stats.Steps > 0 {
			all[origin] = stats
		}
	}
	return all
}

// SetRetention changes the limits of every replica; see [tracking.Store.SetRetention].
func (s *Set) SetRetention(maxBytes int64, maxAge time.Duration) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cfg.MaxBytes, s.cfg.MaxAge = maxBytes, maxAge
	for _, r := range s.byOrigin {
		err = cmp.Or(err, r.store.SetRetention(maxBytes, maxAge))
	}
	return err
}

// Erase calls [tracking.Store.Erase] on every replica. It fails if one of them is not open.
func (s *Set) Erase(ctx context.Context) error {
	entries, err := os.ReadDir(s.cfg.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	all := s.all()
	for _, e := range entries {
		if r := all[e.Name()]; r != nil {
			err = errors.Join(err, r.store.Erase(ctx))
		} else if e.IsDir() {
			err = errors.Join(err, fmt.Errorf("%s is unreadable; delete it", filepath.Join(s.cfg.Dir, e.Name())))
		}
	}
	return err
}

// prune deletes the replicas that have expired or exceed maxOrigins, except that of current. Live
// nodes go first, because another node replicates them now.
func (s *Set) prune(ctx context.Context, current string, live []string) (err error) {
	all := s.all()
	delete(all, current)
	const expired, replicatedElsewhere, onlyCopy = 0, 1, 2
	value := func(origin string) int {
		switch {
		case all[origin].store.Stats().Segments == 0:
			return expired
		case slices.Contains(live, origin):
			return replicatedElsewhere
		}
		return onlyCopy
	}
	origins := slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(value(a)-value(b), all[a].updated.Compare(all[b].updated))
	})
	for i, origin := range origins {
		if len(origins)-i < maxOrigins && value(origin) != expired {
			continue
		}
		s.mu.Lock()
		delete(s.byOrigin, origin)
		dir := filepath.Join(s.cfg.Dir, origin)
		s.mu.Unlock()
		err = errors.Join(err, all[origin].store.Close(ctx), os.RemoveAll(dir))
	}
	return err
}

// Close closes all replicas.
func (s *Set) Close(ctx context.Context) (err error) {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	for _, store := range s.Stores() {
		err = errors.Join(err, store.Close(ctx))
	}
	return err
}
