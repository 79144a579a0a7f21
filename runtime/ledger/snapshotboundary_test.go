package ledger

import (
	"bytes"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// The leader repeats the first entries after a snapshot, because the follower's reply was lost.
func TestFollowerAcceptsRepeatedEntriesAfterASnapshot(t *testing.T) {
	t.Parallel()
	_, follower := raft.NewInmemTransportWithTimeout("a", await.Limit)
	_, leader := raft.NewInmemTransportWithTimeout("b", await.Limit)
	leader.Connect("a", follower)
	store := raft.NewInmemStore()
	l, err := Open(Config{Node: "a", Timing: calm, Logs: store, Votes: store, Snapshots: raft.NewInmemSnapshotStore(), Transport: follower})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(within(t)); err != nil {
			t.Error(err)
		}
	})
	const term, snapshotIndex = 2, 8
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("b"), Addr: []byte("b")}
	state, err := encodeSnapshot(&pb.State{Index: snapshotIndex})
	if err != nil {
		t.Fatal(err)
	}
	var installed raft.InstallSnapshotResponse
	err = leader.InstallSnapshot("a", "a", &raft.InstallSnapshotRequest{
		RPCHeader: header, SnapshotVersion: raft.SnapshotVersionMax, Term: term, LastLogIndex: snapshotIndex, LastLogTerm: term,
		Configuration: raft.EncodeConfiguration(raft.Configuration{}), Size: int64(len(state)),
	}, &installed, bytes.NewReader(state))
	if err != nil || !installed.Success {
		t.Fatalf("install the snapshot: %+v, %v", installed, err)
	}
	accepts := func(previousTerm uint64) bool {
		var reply raft.AppendEntriesResponse
		err := leader.AppendEntries("a", "a", &raft.AppendEntriesRequest{
			RPCHeader: header, Term: term, PrevLogEntry: snapshotIndex, PrevLogTerm: previousTerm,
			Entries: []*raft.Log{{Index: snapshotIndex + 1, Term: term, Type: raft.LogNoop}},
		}, &reply)
		return err == nil && reply.Success
	}
	if !accepts(term) {
		t.Fatal("the follower rejects the first entry after its snapshot")
	}
	if !accepts(term) {
		t.Error("the follower rejects the repeated entry, so the leader would send the snapshot forever")
	}
	if accepts(term - 1) {
		t.Error("the follower accepts an entry that does not follow its snapshot")
	}
}
