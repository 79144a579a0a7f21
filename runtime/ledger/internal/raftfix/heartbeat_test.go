package raftfix_test

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// fastPathTransport delivers heartbeats directly to the handler, like raft's TCP transport.
type fastPathTransport struct {
	*raft.InmemTransport
	beat func(raft.RPC)
}

func (q *fastPathTransport) SetHeartbeatHandler(beat func(raft.RPC)) { q.beat = beat }

// sendHeartbeat sends the node a heartbeat from b and returns the response.
func (q *fastPathTransport) sendHeartbeat(t *testing.T, term uint64) *raft.AppendEntriesResponse {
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
	case <-time.After(await.Limit):
		t.Fatal("no answer to the heartbeat")
		return nil
	}
}

func openQuick(t *testing.T) (*ledger.Ledger, *fastPathTransport, *disk) {
	t.Helper()
	_, inner := raft.NewInmemTransportWithTimeout("a", time.Second)
	q := &fastPathTransport{InmemTransport: inner}
	store := &disk{InmemStore: raft.NewInmemStore(), waits: make(chan struct{}, 1)}
	l, err := ledger.Open(ledger.Config{Node: "a", Timing: timing(200 * time.Millisecond), Logs: store, Votes: store, Snapshots: raft.NewInmemSnapshotStore(), Transport: q})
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

// Regression test for hashicorp/raft#695 and simulation seed 7568. Two entries had the same
// index and term, because a deposed leader appended one of them just after learning its
// successor's term.
func TestDeposedLeaderDoesNotAppendInNewTerm(t *testing.T) {
	t.Parallel()
	for range 20 {
		l, q, store := openQuick(t)
		if err := l.Bootstrap([]ledger.Server{{Node: "a", Address: "a", Voter: true}}); err != nil {
			t.Fatal(err)
		}
		if err := l.Elect(); err != nil { // skips the heartbeat timeout
			t.Fatal(err)
		}
		await.Until(t, "a to lead", func() bool { return l.Leading() && l.Barrier(within(t)) == nil })
		term, err := store.GetUint64([]byte("CurrentTerm"))
		if err != nil {
			t.Fatal(err)
		}
		later := term + 10
		q.sendHeartbeat(t, later)
		_, _ = l.Apply(within(t), &pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{Version: 1}}}) // rejected, or committed after the next election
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

// A node with a hung disk must not appear dead.
func TestFollowerWithHungDiskAnswersHeartbeats(t *testing.T) {
	_, q, d := openQuick(t)
	q.sendHeartbeat(t, 5)
	_, leader := raft.NewInmemTransportWithTimeout("b", await.Limit)
	leader.Connect("a", q.InmemTransport)
	heal := d.hang()
	written := make(chan error, 1)
	go func() {
		written <- leader.AppendEntries("a", "a", &raft.AppendEntriesRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("b"), Addr: []byte("b")},
			Term:      5, Entries: []*raft.Log{{Index: 1, Term: 5, Type: raft.LogNoop}},
		}, &raft.AppendEntriesResponse{})
	}()
	await.Receive(t, "the write to hang", d.waits)
	for range 10 {
		if a := q.sendHeartbeat(t, 5); !a.Success || a.Term != 5 {
			t.Errorf("heartbeat while the disk hangs: %+v", a)
		}
	}
	heal()
	if err := <-written; err != nil {
		t.Error(err)
	}
}
