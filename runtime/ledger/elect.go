package ledger

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Elect makes this node start an election without waiting for the heartbeat timeout. Call it on
// a follower that knows for certain that the leader is dead. Raft's safety is unaffected,
// because a candidate that lacks committed entries cannot win. Elect does nothing on a leader, a
// non-voter, or a node that must not lead.
func (l *Ledger) Elect() error {
	if l.Leading() || l.fitness.mustNotLead() {
		return nil
	}
	servers, err := l.Servers()
	if err != nil {
		return err
	}
	i := slices.IndexFunc(servers, func(s Server) bool { return s.id() == l.self() })
	if i < 0 || !servers[i].Voter {
		return nil
	}
	// This is the request that a leader sends to its successor (Ongaro, Consensus: Bridging
	// Theory and Practice, section 3.10).
	_, err = l.requestFilter.do(&raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}, raftRPCTimeout)
	if err != nil {
		return fmt.Errorf("start election: %w", err)
	}
	return nil
}

// requestFilter wraps raft's transport. It checks and adjusts the requests of peers before
// raft receives them, and lets this node send requests to its own raft.
type requestFilter struct {
	raft.Transport
	raft       atomic.Pointer[raft.Raft] // nil until raft runs
	unfit      func() bool               // whether this node must not lead
	heartbeats chan raft.RPC             // buffers at most one heartbeat
	merged     chan raft.RPC
	done       chan struct{}
	once       sync.Once
	pump       sync.WaitGroup
}

func newRequestFilter(t raft.Transport, unfit func() bool) *requestFilter {
	r := &requestFilter{Transport: t, unfit: unfit, heartbeats: make(chan raft.RPC, 1), merged: make(chan raft.RPC), done: make(chan struct{})}
	r.pump.Go(r.merge)
	return r
}

func (r *requestFilter) merge() {
	for {
		var rpc raft.RPC
		select {
		case rpc = <-r.Transport.Consumer():
			if err := r.declined(rpc.Command); err != nil {
				rpc.Respond(&raft.TimeoutNowResponse{}, err)
				continue
			}
			rpc.Command = limitCommitIndex(rpc.Command)
		case rpc = <-r.heartbeats:
		case <-r.done:
			return
		}
		select {
		case r.merged <- rpc:
		case <-r.done:
			return
		}
	}
}

// Consumer implements raft.Transport.
func (r *requestFilter) Consumer() <-chan raft.RPC { return r.merged }

// do sends a request to this node's own raft instance and waits up to the given duration for the
// response.
func (r *requestFilter) do(request any, within time.Duration) (any, error) {
	answer := make(chan raft.RPCResponse, 1)
	limit := time.NewTimer(within)
	defer limit.Stop()
	select {
	case r.merged <- raft.RPC{Command: request, RespChan: answer}:
	case <-limit.C:
		return nil, errRaftTimeout
	case <-r.done:
		return nil, errClosed
	}
	select {
	case a := <-answer:
		return a.Response, a.Error
	case <-limit.C:
		return nil, errRaftTimeout
	case <-r.done:
		return nil, errClosed
	}
}

// Close implements raft.WithClose. Raft must be stopped or shutting down.
func (r *requestFilter) Close() error {
	var err error
	r.once.Do(func() {
		close(r.done)
		if t, ok := r.Transport.(raft.WithClose); ok {
			err = t.Close()
		}
		r.pump.Wait()
	})
	return err
}
