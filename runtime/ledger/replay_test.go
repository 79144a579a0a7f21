package ledger

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func createToken(name string) *pb.Command {
	token := &pb.Token{Role: "admin", Sha256: make([]byte, 32)}
	return &pb.Command{Kind: &pb.Command_SetToken{SetToken: &pb.SetToken{Name: name, Token: token}}}
}

func revokeToken(name string) *pb.Command {
	return &pb.Command{Kind: &pb.Command_SetToken{SetToken: &pb.SetToken{Name: name}}}
}

// commit applies commands, and waits until every node has them.
func (c *cluster) commit(commands ...*pb.Command) {
	c.t.Helper()
	for _, command := range commands {
		if _, err := c.leader().Apply(within(c.t), command); err != nil {
			c.t.Fatal(err)
		}
	}
	c.wantSame()
}

func TestRestartWithoutQuorumKeepsRevocations(t *testing.T) {
	t.Parallel()
	for _, snapshots := range []string{"none", "intact", "newest is damaged"} {
		t.Run(snapshots, func(t *testing.T) {
			t.Parallel()
			c := bootstrapped(t, "a", "b", "c")
			a, b := c.nodes["a"], c.nodes["b"]
			for _, name := range []string{"first", "leaver"} {
				c.commit(createToken(name))
				if snapshots != "none" {
					if err := a.raft.Snapshot().Error(); err != nil {
						t.Fatal(err)
					}
				}
			}
			c.commit(createToken("recent"), revokeToken("leaver"))
			want := stateOf(a.Ledger)
			for _, name := range []string{"a", "b", "c"} {
				c.kill(name)
			}
			if snapshots == "newest is damaged" {
				list, _ := a.cfg.Snapshots.List()
				if err := os.Truncate(filepath.Join(a.dir, "raft", "snapshots", list[0].ID, "state.bin"), 1); err != nil {
					t.Fatal(err)
				}
			}

			alone := c.start("a", a.dir)
			if !bytes.Equal(stateOf(alone.Ledger), want) {
				t.Error("the node has forgotten changes that it had applied")
			}
			if _, err := alone.Snapshot(within(t)); err != nil {
				t.Errorf("cannot back up the node: %v", err)
			}
			c.start("b", b.dir)
			c.commit(createToken("later"))
			alone.View(func(s *pb.State) {
				if len(s.Tokens) != 3 || len(s.Events) != 5 {
					t.Errorf("after rejoining, got the tokens %v and the events %v", s.Tokens, s.Events)
				}
			})
		})
	}
}

// replayed returns a ledger without raft, after it has replayed its stores.
func replayed(t *testing.T, store *raft.InmemStore, snapshots raft.SnapshotStore) *Ledger {
	t.Helper()
	l := &Ledger{cfg: Config{Logs: store, Votes: store, Snapshots: snapshots}, fsm: newFSM(nil), log: discard()}
	if _, err := l.replayCommitted(); err != nil {
		t.Fatal(err)
	}
	return l
}

func storeWith(t *testing.T, commands ...*pb.Command) (*raft.InmemStore, []*raft.Log) {
	t.Helper()
	var logs []*raft.Log
	for i, c := range commands {
		logs = append(logs, entry(t, uint64(i+1), c))
	}
	store := raft.NewInmemStore()
	if err := store.StoreLogs(logs); err != nil {
		t.Fatal(err)
	}
	return store, logs
}

func TestReplayStopsAtTheLastKnownCommit(t *testing.T) {
	t.Parallel()
	store, logs := storeWith(t, createToken("committed"), register("a", "a1"), createToken("uncommitted"))
	snapshots := raft.NewInmemSnapshotStore()
	before := replayed(t, store, snapshots)
	before.fsm.Apply(logs[0])
	before.fsm.Apply(logs[1]) // routine, so it causes no write
	if s := replayed(t, store, snapshots).fsm.machine.State(); s.Index != 1 || len(s.Tokens) != 1 {
		t.Errorf("got the tokens %v at index %d, want one at index 1", s.Tokens, s.Index)
	}
}

func TestReplaySkipsEntriesThatASnapshotReplaced(t *testing.T) {
	t.Parallel()
	store, _ := storeWith(t, createToken("deposed"), createToken("committed"))
	snapshots := raft.NewInmemSnapshotStore()
	sink, err := snapshots.Create(raft.SnapshotVersionMax, 1, 2, raft.Configuration{}, 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(copyOf(emptyState()).writeTo(sink), sink.Close(), store.SetUint64(committedKey, 2)); err != nil {
		t.Fatal(err)
	}
	if tokens := replayed(t, store, snapshots).fsm.machine.State().Tokens; len(tokens) != 1 || tokens["committed"] == nil {
		t.Errorf("got the tokens %v", tokens)
	}
}

func TestReplayedStateWaitsForRaft(t *testing.T) {
	t.Parallel()
	store, logs := storeWith(t, createToken("leaver"), revokeToken("leaver"))
	if err := store.SetUint64(committedKey, 2); err != nil {
		t.Fatal(err)
	}
	l := replayed(t, store, raft.NewInmemSnapshotStore())
	want := stateOf(l)
	var older bytes.Buffer
	if err := errors.Join(copyOf(emptyState()).writeTo(&older), l.fsm.Restore(io.NopCloser(&older))); err != nil {
		t.Fatal(err)
	}
	for _, log := range logs {
		if _, err := l.fsm.Snapshot(); !errors.Is(err, raft.ErrNothingNewToSnapshot) {
			t.Errorf("snapshot before entry %d: got %v", log.Index, err)
		}
		l.fsm.Apply(log)
		if !bytes.Equal(stateOf(l), want) {
			t.Errorf("entry %d changed the state again", log.Index)
		}
	}
	if _, err := l.fsm.Snapshot(); err != nil {
		t.Error(err)
	}
}
