package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/runtime/ledger/internal/raftfix"
)

// A leader either commits its proposals or gives another node the chance to lead:
//
//   - A leadership transfer finishes within transferLimit. By then either another node is the
//     leader, or this one resumes accepting proposals.
//   - A leader that commits nothing for several heartbeats, for any reason, asks another voter to
//     start an election (see reviewProgress).
//
// Raft's own transfer is not used because it can hang forever (hashicorp/raft#696): it waits for
// a replication that stopped when leadership was lost. The node then rejects every command, even
// after it is reelected, while its heartbeats prevent other nodes from taking over.

// transferLimit returns the timeout for a transfer: one election timeout for the successor to
// catch up, and one for its election.
func transferLimit(t Timing) time.Duration { return 2 * t.Election }

// TransferLeadership transfers the leadership from this node to another voter. A leader that
// is the only voter also transfers its vote, to a follower that has kept up.
func (l *Ledger) TransferLeadership(ctx context.Context) error {
	if !l.Leading() {
		return nil
	}
	if nextVoter, ok := l.nextVoter(); ok {
		return l.transferVote(ctx, nextVoter)
	}
	return l.TransferLeadershipTo(ctx, "")
}

// TransferLeadershipTo transfers the leadership to the named voter, or to any if node is empty.
func (l *Ledger) TransferLeadershipTo(ctx context.Context, node string) error {
	if err := l.transfer(ctx, node); err != nil {
		return fmt.Errorf("transfer leadership: %w", err)
	}
	return nil
}

// transfer rejects new proposals, waits until the pending ones are committed and another voter
// has all entries, and asks that voter to start an election (Ongaro, Consensus: Bridging Theory
// and Practice, section 3.10).
func (l *Ledger) transfer(ctx context.Context, node string) error {
	resume, err := l.pending.hold()
	if err != nil {
		return err
	}
	defer resume()
	ctx, cancel := context.WithTimeout(ctx, transferLimit(l.cfg.Timing))
	defer cancel()
	tick := time.NewTicker(max(l.cfg.Timing.Heartbeat/20, time.Millisecond))
	defer tick.Stop()
	reason := errors.New("no other voter has caught up with the ledger")
	var nominee *successor // the voter that was asked to start an election
	declined := map[raft.ServerID]bool{}
	var answer <-chan error
	for l.Leading() {
		select {
		case err := <-answer:
			if err != nil {
				reason = fmt.Errorf("%w: %w", reason, err)
				declined[nominee.id()] = true
				nominee = nil // the next attempt may choose another voter
			}
		case <-tick.C:
			if nominee != nil || !l.pending.none() {
				continue
			}
			nominee = l.candidate(node, declined)
			if nominee == nil {
				continue
			}
			answer = l.nominate(nominee.Server)
			reason = fmt.Errorf("%s was not elected", nominee.Node)
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", reason, ctx.Err())
		}
	}
	return nil
}

// successor is a voter that could lead instead of this node.
type successor struct {
	Server
	raftfix.Contact
}

// successors returns the other reachable voters, most up-to-date first. Ties go to the one that
// responded most recently.
func (l *Ledger) successors() (next []successor) {
	servers, err := l.Servers()
	if err != nil {
		return nil // raft has shut down
	}
	mine := l.raft.LastIndex()
	for _, s := range servers {
		if !s.Voter || s.id() == l.self() {
			continue
		}
		c, reachable := l.contacts.Latest(s.id())
		if !reachable {
			continue
		}
		c.LastIndex = min(c.LastIndex, mine) // entries beyond this log are left over from a former leader
		next = append(next, successor{s, c})
	}
	slices.SortStableFunc(next, func(a, b successor) int {
		return cmp.Or(cmp.Compare(b.LastIndex, a.LastIndex), b.At.Compare(a.At))
	})
	return next
}

// candidate returns the best successor that has all entries, or nil. A voter that has
// declined is only asked again after all others have declined.
func (l *Ledger) candidate(node string, declined map[raft.ServerID]bool) *successor {
	next := slices.DeleteFunc(l.successors(), func(s successor) bool {
		behind := s.LastIndex < l.raft.LastIndex()
		wanted := node == "" || s.Node == node
		return behind || !wanted
	})
	if len(next) == 0 {
		return nil
	}
	if i := slices.IndexFunc(next, func(s successor) bool { return !declined[s.id()] }); i >= 0 {
		return &next[i]
	}
	clear(declined)
	return &next[0]
}

// nominate asks another server to start an election immediately, and returns a channel for its
// response. If the server wins, this leader learns of the new term and becomes a follower.
func (l *Ledger) nominate(s Server) <-chan error {
	at := raft.ServerAddress(s.Address)
	request := &raft.TimeoutNowRequest{RPCHeader: l.header()}
	answer := make(chan error, 1)
	go func() { // exits when the transport times out or is closed
		answer <- l.transport.TimeoutNow(s.id(), at, request, &raft.TimeoutNowResponse{})
	}()
	return answer
}

// header returns the header of this server's raft requests.
func (l *Ledger) header() raft.RPCHeader {
	return raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax,
		ID:              []byte(l.self()), Addr: l.transport.EncodePeer(l.self(), l.transport.LocalAddr()),
	}
}
