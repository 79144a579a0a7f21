package natsstore

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

var queueKind = map[string]string{protocol.QueueKindKey: protocol.QueueKind}

// fill adds messages of which two fit into a block.
func fill(t *testing.T, js jetstream.JetStream, count int) {
	t.Helper()
	for range count {
		_, err := js.Publish(t.Context(), "orders", make([]byte, 3<<20))
		must(t, err)
	}
}

func stop(s *server.Server) {
	s.Shutdown()
	s.WaitForShutdown()
}

// running starts a server on a stream with eight messages in four blocks, and an index of them.
func running(t *testing.T, metadata map[string]string) (Dir, jetstream.JetStream, jetstream.Stream) {
	t.Helper()
	d := Dir(t.TempDir())
	s, js := start(t, d, &server.Options{MaxPayload: 4 << 20})
	_, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "orders", Metadata: metadata})
	must(t, err)
	fill(t, js, 8)
	stop(s)
	_, js = start(t, d, &server.Options{MaxPayload: 4 << 20})
	stream, err := js.Stream(t.Context(), "orders")
	must(t, err)
	return d, js, stream
}

// crashed returns what a crash would leave of an idle server's store, without the given blocks.
func crashed(t *testing.T, d Dir, without ...int) Dir {
	t.Helper()
	left := Dir(t.TempDir())
	must(t, os.CopyFS(left.Root(), os.DirFS(d.Root())))
	for _, number := range without {
		must(t, os.Remove(blockOf(left, number)))
	}
	return left
}

func wantLoss(t *testing.T, d Dir, want extent) []Damage {
	t.Helper()
	damage := check(t, d)
	if len(damage) != 1 || (extent{damage[0].First, damage[0].Last}) != want {
		t.Fatalf("got %+v, want the messages %v", damage, want)
	}
	return damage
}

func wantIntact(t *testing.T, d Dir) {
	t.Helper()
	if damage := check(t, d); len(damage) > 0 {
		t.Errorf("got %+v", damage)
	}
}

func TestMissingBlockIsReportedOnceAfterACrash(t *testing.T) {
	t.Parallel()
	d, _, _ := running(t, queueKind)
	for _, row := range []struct {
		blocks []int
		lost   extent
		left   []uint64
	}{
		{[]int{1}, extent{1, 2}, []uint64{3, 4, 5, 6, 7, 8, 9}},
		{[]int{2, 3}, extent{3, 6}, []uint64{1, 2, 7, 8, 9}},
		{[]int{1, 4}, extent{1, 8}, []uint64{3, 4, 5, 6, 9}},
		{[]int{1, 2, 3, 4}, extent{1, 8}, []uint64{9}},
	} {
		d := crashed(t, d, row.blocks...)
		must(t, d.Salvage(t.Context(), wantLoss(t, d, row.lost), t.TempDir()))
		s, js := start(t, d, &server.Options{MaxPayload: 4 << 20})
		fill(t, js, 1)
		wantIntact(t, crashed(t, d))
		stop(s) // writes an index with the gap
		wantIntact(t, d)
		wantMessages(t, d, 9, row.left...)
	}
	emptied := crashed(t, d)
	must(t, os.Truncate(blockOf(emptied, 1), 0))
	wantLoss(t, emptied, extent{1, 2})
}

func TestMissingBlockAfterTheIndexIsReportedOnce(t *testing.T) {
	t.Parallel()
	d, js, _ := running(t, queueKind)
	fill(t, js, 6)
	wantLoss(t, crashed(t, d, 2, 6), extent{3, 12})

	emptied := crashed(t, d)
	must(t, os.Truncate(blockOf(emptied, 5), 0))
	wantLoss(t, emptied, extent{9, 10})

	unindexed := crashed(t, d, 2)
	must(t, os.Remove(indexFile(unindexed.StreamDir("orders"))))
	wantLoss(t, unindexed, extent{3, 4})

	d = crashed(t, d, 6)
	must(t, d.Salvage(t.Context(), wantLoss(t, d, extent{11, 12}), t.TempDir()))
	wantIntact(t, d)
	_, js = start(t, d, &server.Options{MaxPayload: 4 << 20})
	fill(t, js, 4)
	wantIntact(t, crashed(t, d))
	wantLoss(t, crashed(t, d, 8), extent{15, 16})
}

// Release 0.8.0 left no record of a salvage, except in the next index.
func TestPurgeDoesNotExposeAnOldGap(t *testing.T) {
	t.Parallel()
	d, _, _ := running(t, queueKind)
	d = crashed(t, d, 3)
	must(t, os.Remove(indexFile(d.StreamDir("orders"))))
	s, _ := start(t, d, &server.Options{})
	stop(s)
	wantIntact(t, d)
	for range 2 {
		must(t, d.PreparePurge("orders"))
		wantIntact(t, crashed(t, d, 1))
	}
}

// A restore and a replica's catch-up call SkipMsgs for the messages that their source lacks.
// This test runs alone, because NATS abandons a restore that other servers' syncs delay for five seconds.
func TestSkippedMessagesAreNotAMissingBlock(t *testing.T) {
	_, js, stream := running(t, nil)
	must(t, stream.DeleteMsg(t.Context(), 3))
	must(t, stream.DeleteMsg(t.Context(), 4))
	_, err := js.UpdateStream(t.Context(), jetstream.StreamConfig{Name: "orders", Metadata: queueKind})
	must(t, err)
	restored := Dir(t.TempDir())
	_, target := start(t, restored, &server.Options{MaxPayload: 4 << 20})
	copyStream(t, js.Conn(), target.Conn())

	restored = crashed(t, restored)
	must(t, remove(indexFile(restored.StreamDir("orders"))))
	wantIntact(t, restored)
	wantMessages(t, restored, 8, 1, 2, 5, 6, 7, 8)
}

// copyStream restores a snapshot of the stream orders on another server.
func copyStream(t *testing.T, from, to *nats.Conn) {
	t.Helper()
	request := func(conn *nats.Conn, subject string, data []byte) []byte {
		reply, err := conn.Request(subject, data, await.Limit)
		must(t, err)
		return reply.Data
	}
	chunks, err := from.SubscribeSync("chunks")
	must(t, err)
	snapshot := request(from, "$JS.API.STREAM.SNAPSHOT.orders", []byte(`{"deliver_subject": "chunks"}`))
	var source server.JSApiStreamSnapshotResponse
	must(t, json.Unmarshal(snapshot, &source))
	var all [][]byte // read first, because NATS abandons a restore that pauses for five seconds
	for len(all) == 0 || len(all[len(all)-1]) > 0 {
		chunk, err := chunks.NextMsg(await.Limit)
		must(t, err)
		all = append(all, chunk.Data)
		_ = chunk.Respond(nil) // not every chunk asks for a reply
	}
	config, err := json.Marshal(server.JSApiStreamRestoreRequest{Config: *source.Config, State: *source.State})
	must(t, err)
	var restore server.JSApiStreamRestoreResponse
	must(t, json.Unmarshal(request(to, "$JS.API.STREAM.RESTORE.orders", config), &restore))
	must(t, restore.ToError())
	for _, chunk := range all {
		request(to, restore.DeliverSubject, chunk)
	}
}

func makeReplica(t *testing.T, d Dir) {
	t.Helper()
	must(t, os.Remove(filepath.Join(d.StreamDir("orders"), "meta.sum")))
	edit(t, filepath.Join(d.StreamDir("orders"), "meta.inf"), func(data []byte) []byte {
		return bytes.Replace(data, []byte(`"num_replicas":1`), []byte(`"num_replicas":3`), 1)
	})
}

func TestInterruptedPurgeDoesNotHideALaterMissingBlock(t *testing.T) {
	t.Parallel()
	d, js, _ := running(t, queueKind)
	fill(t, js, 4)
	d = crashed(t, d, 1, 5)
	makeReplica(t, d)
	edit(t, addGroup(t, d, "a", 12), func(data []byte) []byte {
		const messagesAt, firstAt = 22, 24
		data = data[:len(data)-checksumSize]
		data[messagesAt], data[firstAt] = 10, 3
		return append(data, checksum(filepath.Base(d.streamGroups()[0]), data)...)
	})
	wantLoss(t, d, extent{9, 10})
}

func TestGapThatAReplicasSnapshotHasIsNotAMissingBlock(t *testing.T) {
	t.Parallel()
	d, _, _ := running(t, queueKind)
	d = crashed(t, d, 2)
	must(t, os.Remove(indexFile(d.StreamDir("orders"))))
	makeReplica(t, d)
	addGroup(t, d, "a", 2) // the Raft log has the missing messages
	wantIntact(t, d)
	snapshot := addGroup(t, d, "a", 8)
	wantLoss(t, crashed(t, d), extent{3, 4})
	edit(t, snapshot, func(data []byte) []byte {
		const messagesAt = 22
		data = data[:len(data)-checksumSize]
		data[messagesAt] = 6
		return append(data, checksum(filepath.Base(d.streamGroups()[0]), data)...)
	})
	wantIntact(t, d)
}

func TestPurgeIsNotAMissingBlock(t *testing.T) {
	t.Parallel()
	d, js, stream := running(t, queueKind)
	must(t, d.PreparePurge("orders"))
	wantIntact(t, crashed(t, d, 1)) // during the purge
	wantIntact(t, crashed(t, d, 2)) // a power cut has undone the first deletion
	must(t, stream.Purge(t.Context(), jetstream.WithPurgeSequence(4)))
	fill(t, js, 2)
	wantIntact(t, crashed(t, d))
	wantLoss(t, crashed(t, d, 2), extent{4, 4})
}

func TestDeletionsAfterTheIndexAreNotAMissingBlock(t *testing.T) {
	t.Parallel()
	d, _, stream := running(t, nil)
	must(t, stream.DeleteMsg(t.Context(), 5))
	must(t, stream.DeleteMsg(t.Context(), 6))
	must(t, stream.Purge(t.Context(), jetstream.WithPurgeSubject("orders"), jetstream.WithPurgeSequence(3)))
	wantIntact(t, crashed(t, d))
	unindexed := crashed(t, d)
	must(t, remove(indexFile(unindexed.StreamDir("orders"))))
	wantIntact(t, unindexed)
}

func TestReplicaTellsAMissingBlockFromAPurgeOrAPowerCut(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: waits for elections")
	}
	t.Parallel()
	c := newPair(t)
	c.start(t)
	fill(t, c.js, 8)
	d := c.leader(t)
	c.stop() // takes a snapshot
	before := crashed(t, d)
	wantLoss(t, crashed(t, before, 1), extent{1, 2})

	unindexed := crashed(t, before, 3)
	must(t, os.Remove(indexFile(unindexed.StreamDir("orders"))))
	wantLoss(t, unindexed, extent{5, 6})

	unsynced := crashed(t, before, 2)
	for _, path := range listSnapshots(unsynced.streamGroups()[0]) {
		must(t, os.Remove(path))
	}
	wantIntact(t, unsynced)
	if exists(indexFile(unsynced.StreamDir("orders"))) {
		t.Error("the index still lists the messages that the Raft log must restore")
	}
	wantIntact(t, unsynced) // now without the index

	c.start(t)
	must(t, c.stream.Purge(t.Context(), jetstream.WithPurgeSequence(5)))
	interrupted := func(without ...int) Dir {
		left := crashed(t, before, without...)
		group := left.streamGroups()[0]
		must(t, os.RemoveAll(group))
		must(t, os.CopyFS(group, os.DirFS(d.streamGroups()[0])))
		return left
	}
	wantIntact(t, interrupted(1))
	wantLoss(t, interrupted(1, 2, 3), extent{5, 6})
	c.stop() // replaces the purge's entry with a snapshot
	wantIntact(t, interrupted(1))
}
