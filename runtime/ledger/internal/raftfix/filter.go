package raftfix

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// ErrUnfit is the response of a server that declines to start an election because it must not lead.
var ErrUnfit = errors.New("the node's ledger replica is unfit to lead")

var (
	errNotMyLeader = errors.New("the request is from a former leader")
	errClosed      = errors.New("the ledger is closed")
	errRaftTimeout = errors.New("timed out waiting for raft")
)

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
			rpc.Command = limitCommitIndex(rpc.Command) // first, because it needs the previous entry
			rpc.Command = matchSnapshot(rpc.Command, r.raft.Load())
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

// declined returns why this node refuses a peer's request to start an election, or nil.
func (r *requestFilter) declined(request any) error {
	election, ok := request.(*raft.TimeoutNowRequest)
	switch {
	case !ok:
		return nil
	case r.outdated(election):
		return errNotMyLeader
	case r.unfit():
		return ErrUnfit
	}
	return nil
}

// outdated reports whether a request to start an election comes from a former leader. The
// request carries no term, so raft itself cannot tell, and a late request would end the
// current leadership.
func (r *requestFilter) outdated(election *raft.TimeoutNowRequest) bool {
	self := r.raft.Load()
	if self == nil || len(election.ID) == 0 {
		return false
	}
	_, leader := self.LeaderWithID()
	return leader != "" && leader != raft.ServerID(election.ID)
}

// Consumer implements raft.Transport.
func (r *requestFilter) Consumer() <-chan raft.RPC { return r.merged }

// do sends a request to this node's own raft instance and waits up to the given duration for the
// response.
func (r *requestFilter) do(request any, within time.Duration) error {
	answer := make(chan raft.RPCResponse, 1)
	limit := time.NewTimer(within)
	defer limit.Stop()
	select {
	case r.merged <- raft.RPC{Command: request, RespChan: answer}:
	case <-limit.C:
		return errRaftTimeout
	case <-r.done:
		return errClosed
	}
	select {
	case a := <-answer:
		return a.Error
	case <-limit.C:
		return errRaftTimeout
	case <-r.done:
		return errClosed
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
