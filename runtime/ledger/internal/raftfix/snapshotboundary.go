package raftfix

import (
	"strconv"

	"github.com/hashicorp/raft"
)

// matchSnapshot removes the check of the previous entry from an AppendEntries request if that entry
// is the last one in this follower's snapshot, and so is known to match.
//
// hashicorp/raft looks for the entry only in the log, unless no entry follows it. If a follower
// installs a snapshot and its reply to the next entries is lost, it therefore rejects their repeat.
// The leader then sends the same snapshot again and again, and the follower never catches up.
func matchSnapshot(request any, follower *raft.Raft) any {
	r, ok := request.(*raft.AppendEntriesRequest)
	if !ok || follower == nil {
		return request
	}
	isRepeat := r.PrevLogEntry > 0 && r.PrevLogEntry < follower.LastIndex()
	if !isRepeat {
		return request
	}
	stats := follower.Stats()
	sameIndex := stats["last_snapshot_index"] == strconv.FormatUint(r.PrevLogEntry, 10)
	sameTerm := stats["last_snapshot_term"] == strconv.FormatUint(r.PrevLogTerm, 10)
	if !sameIndex || !sameTerm {
		return request
	}
	matched := *r // copy, because the sender may still read the request
	matched.PrevLogEntry, matched.PrevLogTerm = 0, 0
	return &matched
}
