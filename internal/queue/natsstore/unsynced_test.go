package natsstore

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// interruptions change the second of a block's two messages.
var interruptions = map[string]func([]byte) []byte{
	"part of a record": func(b []byte) []byte { return b[:len(b)-100] },
	"only the size":    func(b []byte) []byte { clear(b[len(b)*3/4:]); return b },
	"a hole":           func(b []byte) []byte { clear(b[len(b)/2:][:4096]); return b },
}

// replica returns a crashed copy of d with a snapshot at the given message, and the snapshot's path.
func replica(t *testing.T, d Dir, synced byte) (Dir, string) {
	t.Helper()
	d = crashed(t, d)
	makeReplica(t, d)
	return d, addGroup(t, d, "a", synced)
}

func wantSizes(t *testing.T, d Dir, want ...int) {
	t.Helper()
	var got []int
	for i := range want {
		data, err := os.ReadFile(blockOf(d, i+1))
		must(t, err)
		got = append(got, len(data)>>20)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the blocks have %v MiB, want %v", got, want)
	}
}

func TestOnlyWritesAfterAReplicasSnapshotAreCut(t *testing.T) {
	t.Parallel()
	whole, _, _ := running(t, nil)
	for name, interrupt := range interruptions {
		t.Run(name, func(t *testing.T) {
			d, _ := replica(t, whole, 3)
			edit(t, blockOf(d, 2), interrupt)
			edit(t, blockOf(d, 3), interrupt)
			wantIntact(t, d)
			wantSizes(t, d, 6, 3, 0, 0)

			d, _ = replica(t, whole, 4)
			edit(t, blockOf(d, 2), interrupt)
			wantLoss(t, d, extent{4, 0})
		})
	}
}

func TestNothingIsCutThatTheRaftLogMayLack(t *testing.T) {
	t.Parallel()
	whole, _, _ := running(t, nil)
	for name, change := range map[string]func(d Dir, snapshot string){
		"a corrupt snapshot": func(_ Dir, snapshot string) { must(t, os.WriteFile(snapshot, []byte("corrupt"), 0o600)) },
		"no Raft group":      func(d Dir, _ string) { must(t, os.RemoveAll(d.streamGroups()[0])) },
		"earlier damage": func(d Dir, _ string) {
			edit(t, blockOf(d, 1), func(b []byte) []byte { b[len(b)-1] ^= 1; return b })
		},
		"a single replica": func(d Dir, _ string) { must(t, d.MakeStandalone("orders")) },
	} {
		d, snapshot := replica(t, whole, 3)
		edit(t, blockOf(d, 2), interruptions["only the size"])
		change(d, snapshot)
		if len(check(t, d)) == 0 {
			t.Errorf("%s: found no damage", name)
		}
		wantSizes(t, d, 6, 6, 6, 6)
	}
}

func TestFlippedBitAfterASnapshotIsDamage(t *testing.T) {
	t.Parallel()
	d, _ := replica(t, stopped(t, nil), 1)
	edit(t, blockOf(d, 1), func(b []byte) []byte { return bytes.Replace(b, []byte("order-2"), []byte("order-3"), 1) })
	wantLoss(t, d, extent{2, 2})
}

func TestBlocksThatAreNewerThanTheSnapshotAreCut(t *testing.T) {
	t.Parallel()
	d, snapshot := replica(t, stopped(t, nil), 9) // the messages 6 to 9 were deleted with block 2
	for _, number := range []int{3, 4} {
		createAfter(t, blockOf(d, number), snapshot)
		must(t, os.Truncate(blockOf(d, number), 4096))
	}
	wantIntact(t, d)
	must(t, d.RestoreTombstones(t.Context(), "a"))
	must(t, d.MakeStandalone("orders"))
	wantMessages(t, d, 9, 1, 2, 3, 4, 5)
}

func TestQueueSurvivesInterruptedWritesOnAllReplicas(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: waits for elections")
	}
	t.Parallel()
	const count = 5
	c := newPair(t)
	c.maxBytes = 100_000 // two messages fit into a block, and all are too small to cause a snapshot
	publish := func(id int) {
		repeat(t, func(ctx context.Context) error {
			_, err := c.js.Publish(ctx, "orders", make([]byte, 15_000), jetstream.WithMsgID(fmt.Sprint(id)))
			return err
		})
	}
	c.start(t)
	publish(1)
	c.stop() // takes a snapshot
	c.start(t)
	for id := 2; id <= count; id++ {
		publish(id)
	}
	var left [2]Dir
	for i, d := range c.dirs {
		await.Success(t, time.Minute, func() error {
			scan, err := d.ScanBlocks(t.Context(), d.StreamDir("orders"), func(int) {})
			if err == nil && scan.Messages < count {
				return fmt.Errorf("server %d has %d messages", i, scan.Messages)
			}
			return err
		})
		left[i] = crashed(t, d)
	}
	c.stop()
	c.dirs = left
	for _, d := range c.dirs {
		edit(t, blockOf(d, 2), interruptions["part of a record"])
		wantIntact(t, d)
	}
	c.start(t)
	for sequence := uint64(1); sequence <= count; sequence++ {
		repeat(t, func(ctx context.Context) error {
			_, err := c.stream.GetMsg(ctx, sequence)
			return err
		})
	}
}
