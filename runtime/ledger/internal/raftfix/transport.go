package raftfix

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// Transport is the outermost wrapper, which is passed to raft.NewRaft.
type Transport struct {
	raft.Transport // the same value as filter
	filter         *requestFilter
	candidacy      *candidacy
	contacts       *Contacts
}

var (
	_ raft.Transport   = (*Transport)(nil)
	_ raft.WithPreVote = (*Transport)(nil)
	_ raft.WithClose   = (*Transport)(nil)
)

// Wrap wraps a transport, which must support pre-votes. The followers' responses are recorded in
// contacts. While unfit returns true, peers cannot make this server start an election. The caller
// must call Attach once raft runs, and Close in any case.
func Wrap(inner raft.Transport, contacts *Contacts, unfit func() bool) (*Transport, error) {
	votes, ok := inner.(raft.WithPreVote)
	if !ok {
		return nil, fmt.Errorf("transport %T does not support pre-votes", inner)
	}
	filter := newRequestFilter(inner, unfit)
	return &Transport{Transport: filter, filter: filter, candidacy: &candidacy{WithPreVote: votes}, contacts: contacts}, nil
}

// Attach gives the transport the raft instance that uses it, whose term and leader it checks
// requests against.
func (t *Transport) Attach(r *raft.Raft) { t.filter.raft.Store(r) }

// Close implements raft.WithClose, and closes the inner transport. Raft must be stopped or
// shutting down.
func (t *Transport) Close() error { return t.filter.Close() }

// AppendEntries implements raft.Transport.
func (t *Transport) AppendEntries(id raft.ServerID, at raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	err := t.Transport.AppendEntries(id, at, args, resp)
	if err == nil && resp.Success {
		t.contacts.Record(id, resp.LastLog)
	}
	return err
}

// RequestPreVote implements raft.WithPreVote.
func (t *Transport) RequestPreVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return t.candidacy.RequestPreVote(id, at, args, resp)
}

// PauseCandidacy prevents this server from becoming a candidate by its own timeout, for d.
func (t *Transport) PauseCandidacy(d time.Duration) { t.candidacy.pause(d) }

// StartElection makes the local raft start an election immediately, even on a non-voter.
func (t *Transport) StartElection(header raft.RPCHeader, timeout time.Duration) error {
	// This is the request that a leader sends to its successor (Ongaro, Consensus: Bridging
	// Theory and Practice, section 3.10).
	return t.filter.do(&raft.TimeoutNowRequest{RPCHeader: header}, timeout)
}

// RaftResponds reports whether raft's main loop responds within the given duration. That loop
// also writes the log, so it blocks while the disk hangs.
func (t *Transport) RaftResponds(within time.Duration) bool {
	// Raft rejects a request from a past term without side effects.
	err := t.filter.do(&raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}, within)
	return !errors.Is(err, errRaftTimeout)
}
