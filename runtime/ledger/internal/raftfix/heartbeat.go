package raftfix

import "github.com/hashicorp/raft"

// Raft handles heartbeats in a separate goroutine, so that a node with a slow disk does not
// appear dead. However, that handler races with raft's main loop. A deposed leader can learn its
// successor's term in the handler and, before the main loop notices that it is no longer the
// leader, append its own entry under that term. Two entries then have the same index and term
// but different contents. Raft treats them as equal, and the replicas diverge from that point
// (hashicorp/raft#695; simulation seed 7568). To avoid this, heartbeats go through raft's queue
// like all other requests, and requestFilter responds directly to heartbeats that change
// nothing.

// SetHeartbeatHandler implements raft.Transport. It ignores raft's own handler.
func (r *requestFilter) SetHeartbeatHandler(func(raft.RPC)) {
	r.Transport.SetHeartbeatHandler(r.heartbeat)
}

// heartbeat responds immediately if this node is already a follower in the sender's term.
// Otherwise it leaves the heartbeat to raft.
func (r *requestFilter) heartbeat(rpc raft.RPC) {
	beat, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || !r.follows(beat.Term) {
		select {
		case r.heartbeats <- rpc:
		case <-r.done:
			rpc.Respond(nil, errClosed)
		}
		return
	}
	rpc.Respond(&raft.AppendEntriesResponse{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax},
		Term:      beat.Term, LastLog: r.raft.Load().LastIndex(), Success: true,
	}, nil)
	rpc.RespChan = make(chan raft.RPCResponse, 1) // the response was sent above
	select {
	case r.heartbeats <- rpc: // resets raft's election timeout
	default: // the queued heartbeat will reset it
	}
}

// follows reports whether raft is a follower in the given term.
func (r *requestFilter) follows(term uint64) bool {
	self := r.raft.Load()
	if self == nil {
		return false
	}
	return self.State() == raft.Follower && self.CurrentTerm() == term
}
