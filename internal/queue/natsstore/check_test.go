package natsstore

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"
)

// stopped returns the store of a standalone server. Its stream orders has five messages and a reader.
func stopped(t *testing.T, use func(jetstream.JetStream, jetstream.Stream)) Dir {
	t.Helper()
	d := Dir(t.TempDir())
	s, js := start(t, d, &server.Options{})
	stream, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "orders", Subjects: []string{"orders.*"}})
	must(t, err)
	for i := 1; i <= 5; i++ {
		_, err := js.Publish(t.Context(), "orders.a", fmt.Append(nil, "order-", i), jetstream.WithMsgID(fmt.Sprint(i)))
		must(t, err)
	}
	reader, err := stream.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: "r"})
	must(t, err)
	m, err := reader.Next()
	must(t, err)
	must(t, m.DoubleAck(t.Context()))
	if use != nil {
		use(js, stream)
	}
	s.Shutdown()
	s.WaitForShutdown()
	return d
}

func check(t *testing.T, d Dir) []Damage {
	t.Helper()
	damage, err := d.Check(t.Context())
	must(t, err)
	return damage
}

func edit(t *testing.T, path string, change func([]byte) []byte) {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, change(data), 0o600))
}

func blockOf(d Dir, number int) string {
	return filepath.Join(d.StreamDir("orders"), "msgs", fmt.Sprint(number, ".blk"))
}

// wantMessages starts a server, and compares the sequence numbers that it can read.
func wantMessages(t *testing.T, d Dir, last uint64, want ...uint64) {
	t.Helper()
	_, js := start(t, d, &server.Options{})
	stream, err := js.Stream(t.Context(), "orders")
	must(t, err)
	var got []uint64
	for sequence := range last + 1 {
		if _, err := stream.GetMsg(t.Context(), sequence); err == nil {
			got = append(got, sequence)
		}
	}
	if state := stream.CachedInfo().State; !slices.Equal(got, want) || state.LastSeq != last || state.Msgs != uint64(len(want)) {
		t.Errorf("got the messages %v in %+v, want %v up to %d", got, state, want, last)
	}
}

func TestEveryFlippedBitAndCutInABlockIsFound(t *testing.T) {
	t.Parallel()
	d := stopped(t, nil)
	whole, err := readBlock(blockOf(d, 1))
	must(t, err)
	indexed, _ := readIndex(d.StreamDir("orders"))
	isFound := func(data []byte) bool {
		var scan Scan
		scan.add(block{whole.hash, data}, Damage{}, true)
		return len(scan.Damage) > 0 || scan.Highest < indexed.last
	}
	if isFound(whole.data) {
		t.Fatal("the intact block counts as damaged")
	}
	for bit := range len(whole.data) * 8 {
		flipped := bytes.Clone(whole.data)
		flipped[bit/8] ^= 1 << (bit % 8)
		if !isFound(flipped) || !isFound(whole.data[:bit/8]) {
			t.Errorf("missed a flip of bit %d, or a cut before it", bit)
		}
	}
}

func TestDeletionsAreNotDamage(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(jetstream.Stream) error{
		"purge":       func(s jetstream.Stream) error { return s.Purge(t.Context()) },
		"trim":        func(s jetstream.Stream) error { return s.Purge(t.Context(), jetstream.WithPurgeSequence(4)) },
		"by subject":  func(s jetstream.Stream) error { return s.Purge(t.Context(), jetstream.WithPurgeSubject("orders.b")) },
		"delete":      func(s jetstream.Stream) error { return s.DeleteMsg(t.Context(), 3) },
		"delete last": func(s jetstream.Stream) error { return s.DeleteMsg(t.Context(), 25) },
		"erase":       func(s jetstream.Stream) error { return s.SecureDeleteMsg(t.Context(), 3) },
	} {
		d := stopped(t, func(js jetstream.JetStream, stream jetstream.Stream) {
			for range 20 { // several blocks
				_, err := js.Publish(t.Context(), "orders.b", make([]byte, 900<<10))
				must(t, err)
			}
			must(t, remove(stream))
		})
		must(t, d.Seal())
		if damage := check(t, d); len(damage) > 0 {
			t.Errorf("%s: got %+v", name, damage)
		}
	}
}

func TestTornWriteIsNotDamage(t *testing.T) {
	t.Parallel()
	for name, tail := range map[string]func(record []byte) []byte{
		"part of a header": func(r []byte) []byte { return r[:10] },
		"part of a record": func(r []byte) []byte { return r[:40] },
		"only the size":    func([]byte) []byte { return make([]byte, 4096) },
		"the first sector": func(r []byte) []byte { return append(r[:40:40], make([]byte, 200)...) },
	} {
		d := stopped(t, nil)
		edit(t, blockOf(d, 1), func(data []byte) []byte { return slices.Concat(data, tail(data)) })
		must(t, os.WriteFile(blockOf(d, 2), nil, 0o600))
		if damage := check(t, d); len(damage) > 0 {
			t.Errorf("%s: got %+v", name, damage)
		}
		wantMessages(t, d, 5, 1, 2, 3, 4, 5)
	}
}

// A replica that ends early gets the rest from its Raft log, unless its index claims to have it.
func TestIndexAheadOfAReplicaIsDropped(t *testing.T) {
	t.Parallel()
	d := stopped(t, nil)
	edit(t, blockOf(d, 1), func(data []byte) []byte { return data[:bytes.Index(data, []byte("order-4"))] })
	edit(t, filepath.Join(d.StreamDir("orders"), "meta.inf"), func(data []byte) []byte {
		return bytes.Replace(data, []byte(`"num_replicas":1`), []byte(`"num_replicas":3`), 1)
	})
	if damage := check(t, d); len(damage) > 0 {
		t.Errorf("got %+v", damage)
	}
	must(t, d.MakeStandalone("orders"))
	wantMessages(t, d, 3, 1, 2, 3)
}

func TestSalvageKeepsIntactMessages(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		change      func([]byte) []byte
		first, last uint64
		left        []uint64
	}{
		{func(b []byte) []byte { return bytes.Replace(b, []byte("order-2"), []byte("order-3"), 1) }, 2, 2, []uint64{1, 3, 4, 5}},
		{func(b []byte) []byte { return bytes.Replace(b, []byte("order-5"), []byte("order-4"), 1) }, 5, 0, []uint64{1, 2, 3, 4}},
		{func(b []byte) []byte { b[2] = 1; return b }, 0, 1, []uint64{2, 3, 4, 5}}, // the length exceeds the block
		{func(b []byte) []byte { return b[:bytes.Index(b, []byte("order-4"))] }, 4, 5, []uint64{1, 2, 3}},
		{func([]byte) []byte { return nil }, 1, 5, nil},
	} {
		d, aside := stopped(t, nil), t.TempDir()
		edit(t, blockOf(d, 1), row.change)
		damage := check(t, d)
		if len(damage) != 1 || damage[0].Stream() != "orders" || damage[0].First != row.first || damage[0].Last != row.last {
			t.Fatalf("got %+v, want messages %d to %d", damage, row.first, row.last)
		}
		must(t, d.Salvage(t.Context(), damage, aside))
		wantMessages(t, d, 5, row.left...)
	}
}

func TestSealFindsAChangedPosition(t *testing.T) {
	t.Parallel()
	d := stopped(t, nil)
	must(t, d.Seal())
	edit(t, filepath.Join(d.consumerDir("orders", "r"), "o.dat"), func(data []byte) []byte { data[5] ^= 2; return data })
	damage := check(t, d)
	if len(damage) != 1 || filepath.Base(damage[0].File) != "o.dat" {
		t.Fatalf("got %+v", damage)
	}
	must(t, d.Salvage(t.Context(), damage, t.TempDir()))
	_, js := start(t, d, &server.Options{})
	reader, err := js.Consumer(t.Context(), "orders", "r")
	must(t, err)
	if got := reader.CachedInfo().NumPending; got != 5 {
		t.Errorf("the reader has %d messages, want all 5", got)
	}
}

func TestCutPositionIsFoundWithoutASeal(t *testing.T) {
	t.Parallel()
	withPending := func(_ jetstream.JetStream, stream jetstream.Stream) {
		reader, err := stream.Consumer(t.Context(), "r")
		must(t, err)
		_, err = reader.Next()
		must(t, err)
	}
	for length, damaged := range map[int]bool{0: false, 1: true, 4: true, 8: true} {
		d := stopped(t, withPending)
		if damage := check(t, d); len(damage) > 0 {
			t.Fatalf("an intact store has the damage %+v", damage)
		}
		edit(t, filepath.Join(d.consumerDir("orders", "r"), "o.dat"), func(data []byte) []byte { return data[:length] })
		damage := check(t, d)
		if len(damage) > 0 != damaged {
			t.Fatalf("with %d bytes left, got %+v", length, damage)
		}
		must(t, d.Salvage(t.Context(), damage, t.TempDir()))
		_, js := start(t, d, &server.Options{})
		_, err := js.Consumer(t.Context(), "orders", "r")
		must(t, err)
	}
}

// After a downgrade, the server starts without a Check.
func TestServerDeletesTheSeal(t *testing.T) {
	t.Parallel()
	d := stopped(t, nil)
	must(t, d.Seal())
	start(t, d, &server.Options{})
	if exists(d.sealFile()) {
		t.Error("the seal still exists")
	}
}

func TestStreamWithDamagedConfigurationKeepsItsMessages(t *testing.T) {
	t.Parallel()
	d := stopped(t, nil)
	for _, dir := range []string{d.StreamDir("orders"), d.consumerDir("orders", "r")} {
		edit(t, filepath.Join(dir, "meta.inf"), func(data []byte) []byte { return data[:20] })
	}
	damage := check(t, d)
	if len(damage) != 2 {
		t.Fatalf("got %+v, want both configurations", damage)
	}
	must(t, d.Salvage(t.Context(), damage, t.TempDir()))
	s, js := start(t, d, &server.Options{})
	_, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "orders", Subjects: []string{"orders.*"}})
	must(t, err)
	s.Shutdown()
	s.WaitForShutdown()
	wantMessages(t, d, 5, 1, 2, 3, 4, 5)
}

// NATS compacts a block that has only outdated tombstones to an empty file, and then deletes it.
func TestEmptyBlockIsNotDamage(t *testing.T) {
	t.Parallel()
	d := stopped(t, func(js jetstream.JetStream, stream jetstream.Stream) {
		must(t, stream.Purge(t.Context()))
		_, err := js.Publish(t.Context(), "orders.a", nil)
		must(t, err)
	})
	must(t, os.WriteFile(blockOf(d, 1), nil, 0o600))
	if damage := check(t, d); len(damage) > 0 {
		t.Errorf("got %+v", damage)
	}
	wantMessages(t, d, 6, 6)
}

func TestSalvagedStoreIsNotDamagedAgain(t *testing.T) {
	t.Parallel()
	d := stopped(t, nil)
	must(t, os.Truncate(blockOf(d, 1), 0))
	must(t, d.Salvage(t.Context(), check(t, d), t.TempDir()))
	wantMessages(t, d, 5)
	if damage := check(t, d); len(damage) > 0 { // as after a crash
		t.Errorf("got %+v", damage)
	}
}
