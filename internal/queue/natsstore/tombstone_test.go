package natsstore

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// addGroup gives the stream orders a Raft group, with a snapshot and one later entry from leader.
// It returns the snapshot's path.
func addGroup(t *testing.T, d Dir, leader string, lastSequence byte) string {
	t.Helper()
	const name, index = "S-R3F-test", 20
	write := func(file string, data []byte) string {
		path := filepath.Join(d.Root(), "$SYS", "_js_", name, file)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, data, 0o600))
		return path
	}
	le := binary.LittleEndian
	write("meta.inf", []byte(`{"metadata": {"stream": "orders"}}`))

	entry := make([]byte, recordHeader)
	le.PutUint32(entry, recordHeader+peerIDLength+checksumSize)
	le.PutUint64(entry[4:], index+1)
	signed := string(entry[4:20]) + PeerID(leader)
	entry = append(entry, PeerID(leader)...)
	write("msgs/1.blk", append(entry, checksum(name+"-1", []byte(signed))...))

	snap := make([]byte, 20)
	le.PutUint64(snap[8:], index)
	snap = append(snap, 42, 1, lastSequence, 0, 1, lastSequence, 0)
	return write("snapshots/snap.1.20", append(snap, checksum(name, snap)...))
}

// createAfter creates an empty file. File times are coarse, so it may take several tries.
func createAfter(t *testing.T, path, earlier string) {
	t.Helper()
	await.Until(t, "the file is newer", func() bool {
		must(t, remove(path))
		must(t, os.WriteFile(path, nil, 0o600))
		return created(path).After(created(earlier))
	})
}

func TestLastLeaderGetsItsTombstoneBack(t *testing.T) {
	t.Parallel()
	d := stopped(t, nil)
	createAfter(t, blockOf(d, 3), addGroup(t, d, "a", 9))
	must(t, d.RestoreTombstones(t.Context(), "a"))
	if damage := check(t, d); len(damage) > 0 {
		t.Errorf("got the damage %+v", damage)
	}
	wantMessages(t, d, 9, 1, 2, 3, 4, 5)
}

func TestNoTombstoneHidesMessagesThatAnotherReplicaMayHave(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(Dir){
		"a follower was catching up": func(d Dir) { createAfter(t, blockOf(d, 2), addGroup(t, d, "b", 9)) },
		"nothing is missing":         func(d Dir) { createAfter(t, blockOf(d, 2), addGroup(t, d, "a", 5)) },
		"a synced block was emptied": func(d Dir) {
			must(t, os.WriteFile(blockOf(d, 2), []byte("messages"), 0o600))
			addGroup(t, d, "a", 9)
			must(t, os.Truncate(blockOf(d, 2), 0))
		},
	} {
		d := stopped(t, nil)
		prepare(d)
		must(t, d.RestoreTombstones(t.Context(), "a"))
		if data, err := os.ReadFile(blockOf(d, 2)); err != nil || len(data) > 0 {
			t.Errorf("%s: the last block has %q, %v, want nothing", name, data, err)
		}
	}
}
