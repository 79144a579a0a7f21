package raftfix

import "github.com/hashicorp/raft"

// limitCommitIndex caps the leader's commit index in an AppendEntries request at the last entry
// that this follower is certain to share with the leader once it accepts the request. That is
// the request's last entry or, if the request has no entries, its PrevLogEntry (Ongaro and
// Ousterhout, In Search of an Understandable Consensus Algorithm, figure 2: "index of last new
// entry").
//
// hashicorp/raft instead caps the commit index at the end of the follower's own log, which may
// extend beyond what the request has verified. A leader may pick the request's entries first and
// read its commit index later, so the commit index can be past those entries. If the follower is
// a former leader with an uncommitted entry of its own in that range, it would apply that entry,
// and its replica would diverge from then on.
func limitCommitIndex(request any) any {
	r, ok := request.(*raft.AppendEntriesRequest)
	if !ok {
		return request
	}
	last := r.PrevLogEntry
	if n := len(r.Entries); n > 0 {
		last = r.Entries[n-1].Index
	}
	if r.LeaderCommitIndex <= last {
		return request
	}
	limited := *r // copy, because the sender may still read the request
	limited.LeaderCommitIndex = last
	return &limited
}
