package traffic

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// pullTimeout allows for copying all counts over a slow link.
const pullTimeout = 2 * time.Minute

// peer is the state of copying from one node.
type peer struct {
	name   string
	busy   chan struct{} // holds a token during a pull, and guards cursor
	cursor *peerpb.TrafficCursor
}

// livePeers returns the state of each live node, and forgets the others.
func (s *Store) livePeers() []*peer {
	names := s.cfg.Peers()
	s.peersMu.Lock()
	defer s.peersMu.Unlock()
	maps.DeleteFunc(s.peers, func(name string, _ *peer) bool { return !slices.Contains(names, name) })
	for _, name := range names {
		if s.peers[name] == nil {
			s.peers[name] = &peer{name: name, busy: make(chan struct{}, 1), cursor: &peerpb.TrafficCursor{}}
		}
	}
	return slices.Collect(maps.Values(s.peers))
}

// Sync copies the latest counts from every live node that answers before ctx is done.
func (s *Store) Sync(ctx context.Context) {
	var pulls sync.WaitGroup
	for _, p := range s.livePeers() {
		pulls.Go(func() {
			select {
			case p.busy <- struct{}{}:
				s.pull(ctx, p)
			case <-ctx.Done():
			}
		})
	}
	pulls.Wait()
}

// syncIdlePeers starts a pull from each node that has none in progress, so that a node that does
// not answer cannot delay the others.
func (s *Store) syncIdlePeers(ctx context.Context, tasks *sync.WaitGroup) {
	for _, p := range s.livePeers() {
		select {
		case p.busy <- struct{}{}:
			tasks.Go(func() { s.pull(ctx, p) })
		default:
		}
	}
}

// pull copies a node's changes and releases p.busy. It ignores errors: the next pull repeats the
// request, unreachable nodes have their own alerts, and older versions have no counts.
func (s *Store) pull(ctx context.Context, p *peer) {
	defer func() { <-p.busy }()
	ctx, cancel := context.WithTimeout(ctx, pullTimeout)
	defer cancel()
	conn, err := s.cfg.Dial(p.name)
	if err != nil {
		return
	}
	stream, err := peerpb.NewTrafficClient(conn).Changes(ctx, p.cursor)
	if err != nil {
		return
	}
	for next := p.cursor; ; {
		batch, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			p.cursor = next
		}
		if err != nil {
			return
		}
		s.merge(batch)
		next = batch.GetNext()
	}
}

// Server serves a store's counts to the other nodes.
type Server struct {
	peerpb.UnimplementedTrafficServer
	Store *Store
}

// Changes implements peerpb.TrafficServer.
func (s Server) Changes(cursor *peerpb.TrafficCursor, stream peerpb.Traffic_ChangesServer) error {
	var after uint64
	if cursor.GetProcess() == s.Store.process {
		after = cursor.GetSequence()
	}
	batches, _ := s.Store.changes(after)
	for _, batch := range batches {
		if err := stream.Send(batch); err != nil {
			return err
		}
	}
	return nil
}
