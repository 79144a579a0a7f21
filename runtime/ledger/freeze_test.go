package ledger

import (
	"fmt"
	"io"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// copied returns the frozen state as one message.
func (f *frozen) copied(pause func()) *pb.State {
	c, finish := f.copyState(pause)
	finish()
	return c.state()
}

// Commands that are applied during the copy must not change the copied state.
func TestFrozenStateIsImmutable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m, index := drawMachine(t)
		apply := func(what string) {
			for range rapid.IntRange(0, 20).Draw(t, what) {
				index++
				_ = m.Apply(index, drawCommand(t, m.State())) // rejected commands have no effect
			}
		}
		apply("commands before")
		before := proto.CloneOf(m.State())
		frozen := m.freeze()
		apply("commands after")
		if got := frozen.copied(func() {}); !proto.Equal(before, got) {
			t.Fatalf("frozen %v\nwant %v", got, before)
		}
	})
}

func TestFrozenStateIgnoresChangesDuringCopy(t *testing.T) {
	m := running(t)
	const items = 3 * fatesPerBatch
	for i := range items {
		do(t, m, fates("g", "a1", 1, intended(fmt.Sprint(i), "m", "p")))
	}
	before := proto.CloneOf(m.State())
	frozen, next := m.freeze(), 0
	got := frozen.copied(func() {
		for range items / 5 {
			do(t, m, fates("g", "a1", 1, forgotten(fmt.Sprint(next))), fates("g", "a1", 1, intended(fmt.Sprint(items+next), "m", "p")))
			next++
		}
	})
	if next == 0 || !proto.Equal(before, got) {
		t.Errorf("the copy includes concurrent changes, or there were none (%d changes)", next)
	}
}

// BenchmarkSnapshot has a million kept items. "waits" is the longest time for which a
// snapshot blocks the machine, "encoded" how long that would be without freezing.
func BenchmarkSnapshot(b *testing.B) {
	const items = 1_000_000
	m := NewMachine()
	m.s.Locations["in"] = &pb.Location{Fates: make(map[string]*pb.Fate, items)}
	for i := range items {
		m.s.Locations["in"].Fates[fmt.Sprintf("/out/order-%07d.edi|1200|1763812800", i)] = &pb.Fate{
			State: pb.Fate_DELIVERED, MessageId: fmt.Sprintf("0198f2c4-7e1a-7000-8000-%012d", i), Delivered: []string{"erp"},
		}
	}
	b.Run("waits", func(b *testing.B) {
		var longest time.Duration
		for b.Loop() {
			began := time.Now()
			m.freeze().copyState(func() {
				longest = max(longest, time.Since(began))
				began = time.Now()
			})
		}
		b.ReportMetric(float64(longest.Microseconds())/1000, "ms-longest")
	})
	b.Run("encoded", func(b *testing.B) {
		for b.Loop() {
			if err := copyOf(m.s).writeTo(io.Discard); err != nil {
				b.Fatal(err)
			}
		}
	})
}
