package ledger

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// quickBeats is a transport that delivers heartbeats at once, like raft's TCP transport.
type quickBeats struct {
	*raft.InmemTransport
	beat func(raft.RPC)
}

func (q *quickBeats) SetHeartbeatHandler(beat func(raft.RPC)) { q.beat = beat }

// hear sends the node a heartbeat from b, and returns the answer.
func (q *quickBeats) hear(t *testing.T, term uint64) *raft.AppendEntriesResponse {
	t.Helper()
	answer := make(chan raft.RPCResponse, 1)
	q.beat(raft.RPC{RespChan: answer, Command: &raft.AppendEntriesRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("b"), Addr: []byte("b")}, Term: term,
	}})
	select {
	case a := <-answer:
		if a.Error != nil {
			t.Fatal(a.Error)
		}
		return a.Response.(*raft.AppendEntriesResponse)
	case <-time.After(longest):
		t.Fatal("no answer to the heartbeat")
		return nil
	}
}

func openQuick(t *testing.T) (*Ledger, *quickBeats, *disk) {
	t.Helper()
	_, inner := raft.NewInmemTransportWithTimeout("a", raftRPCTimeout)
	q := &quickBeats{InmemTransport: inner}
	store := &disk{InmemStore: raft.NewInmemStore(), waits: make(chan struct{}, 1)}
	l, err := Open(Config{Node: "a", Timing: brisk, Logs: store, Votes: store, Snapshots: raft.NewInmemSnapshotStore(), Transport: q})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(within(t)); err != nil {
			t.Error(err)
		}
	})
	return l, q, store
}

// hashicorp/raft#695, and seed 7568 of the simulation: two entries had the same index and
// term, because a former leader had appended one of them just after it had learnt its
// successor's term.
func TestALeaderWritesNothingUnderTheTermOfItsSuccessor(t *testing.T) {
	t.Parallel()
	for range 20 {
		l, q, store := openQuick(t)
		if err := l.Bootstrap([]Server{{Node: "a", Address: "a", Voter: true}}); err != nil {
			t.Fatal(err)
		}
		waitFor(t, "a to lead", func() bool { return l.Leading() && l.Barrier(within(t)) == nil })
		later := l.raft.CurrentTerm() + 10
		q.hear(t, later)
		_, _ = l.Apply(within(t), deploy(1, "g")) // refused, or committed after the next election
		last, err := store.LastIndex()
		if err != nil {
			t.Fatal(err)
		}
		for i := uint64(1); i <= last; i++ {
			var entry raft.Log
			if err := store.GetLog(i, &entry); err != nil {
				t.Fatal(err)
			}
			if entry.Term == later {
				t.Fatalf("entry %d is of term %d, in which b leads", i, later)
			}
		}
	}
}

// The node of a hanging disk must not look dead.
func TestAFollowerAnswersHeartbeatsWhileItsDiskHangs(t *testing.T) {
	_, q, d := openQuick(t)
	q.hear(t, 5)
	_, leader := raft.NewInmemTransportWithTimeout("b", longest)
	leader.Connect("a", q.InmemTransport)
	heal := d.hang()
	written := make(chan error, 1)
	go func() {
		written <- leader.AppendEntries("a", "a", &raft.AppendEntriesRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("b"), Addr: []byte("b")},
			Term:      5, Entries: []*raft.Log{{Index: 1, Term: 5, Type: raft.LogNoop}},
		}, &raft.AppendEntriesResponse{})
	}()
	<-d.waits
	for range 10 {
		if a := q.hear(t, 5); !a.Success || a.Term != 5 {
			t.Errorf("heartbeat while the disk hangs: %+v", a)
		}
	}
	heal()
	if err := <-written; err != nil {
		t.Error(err)
	}
}
