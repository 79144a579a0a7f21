package exchange

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/google/uuid"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// benchWorld responds instantly, so that only the exchange is measured.
type benchWorld struct {
	e       *Exchange
	content []byte
	// inFlight holds one token for each message that is offered and not yet settled.
	inFlight chan struct{}
	entries  atomic.Int64
}

func (w *benchWorld) propose(context.Context, *pb.Command) error {
	w.entries.Add(1)
	return nil
}

func (w *benchWorld) Capabilities(context.Context, string) Capabilities {
	return Capabilities{Running: true}
}

func (w *benchWorld) CallBatch(_ context.Context, _ ownership.Tenure, batch []Request) []Result {
	return make([]Result, len(batch))
}

func (w *benchWorld) Done() <-chan struct{} { return nil }

func (w *benchWorld) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	if s := m.GetSettle(); s != nil {
		w.e.Handle(w, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Location: "in", Key: s.GetKey()}}})
		<-w.inFlight
	}
	return nil
}

// BenchmarkMessages sends 1 KiB messages through the whole exchange, 256 at a time, with a no-op
// ledger, source and destination.
func BenchmarkMessages(b *testing.B) {
	const window = 256
	for _, atLeastOnce := range []bool{false, true} {
		b.Run(fmt.Sprintf("at-least-once=%v", atLeastOnce), func(b *testing.B) {
			w := &benchWorld{content: make([]byte, 1024), inFlight: make(chan struct{}, window)}
			spool, err := OpenSpool(b.TempDir(), 1<<30)
			if err != nil {
				b.Fatal(err)
			}
			w.e = New(Config{
				Tenure: ownership.Tenure{Group: "g", Incarnation: "i", Epoch: 1}, Locations: []Location{{Name: "in", Ports: []string{"out"}, MaxInFlight: window, AtLeastOnce: atLeastOnce}},
				Ports: map[string]PortPolicy{"out": {}}, Propose: w.propose, BatchCaller: w, Spool: spool,
				Fate:  func(string, string) *pb.Fate { return nil },
				NewID: func() string { return uuid.Must(uuid.NewV7()).String() },
				Log:   slog.New(slog.NewTextHandler(io.Discard, nil)),
			})
			defer w.e.Close()
			w.e.Attach(w, []string{"in"})
			b.ReportAllocs()
			b.ResetTimer()
			for n := range b.N { // b.Loop would stop the timer before the last deliveries finish
				w.inFlight <- struct{}{}
				key := fmt.Sprint(n)
				w.e.Handle(w, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
					Location: "in", Item: &adapterpb.Item{Key: key, Size: 1024, Context: map[string]string{"queue.message_id": key}},
					Content: &adapterpb.Content{Parts: []*adapterpb.Part{{Size: 1024, Content: &adapterpb.Part_Inline{Inline: w.content}}}},
				}}})
			}
			for range window {
				w.inFlight <- struct{}{}
			}
			b.StopTimer()
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "msgs/s")
			b.ReportMetric(float64(w.entries.Load())/float64(b.N), "entries/msg")
		})
	}
}

// BenchmarkIdlePoll measures one listing of 100,000 kept items that were all delivered. It must
// not write to the ledger.
func BenchmarkIdlePoll(b *testing.B) {
	const items = 100_000
	w := &benchWorld{}
	spool, err := OpenSpool(b.TempDir(), 1<<30)
	if err != nil {
		b.Fatal(err)
	}
	fates := map[string]*pb.Fate{}
	var listing []*adapterpb.FromAdapter
	for i := 0; i < items; {
		chunk := &adapterpb.Listing{Location: "in"}
		for range 500 {
			key := fmt.Sprintf("/out/file-%06d.edi:10240:1795421482221382508", i)
			fates[key] = &pb.Fate{State: pb.Fate_DELIVERED, MessageId: "x", Delivered: []string{"out"}}
			chunk.Items = append(chunk.Items, &adapterpb.Item{Key: key, Size: 10240, Kept: true})
			i++
		}
		chunk.Final = i == items
		listing = append(listing, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: chunk}})
	}
	w.e = New(Config{
		Tenure: ownership.Tenure{Group: "g", Incarnation: "i", Epoch: 1}, Locations: []Location{{Name: "in", Ports: []string{"out"}, MaxInFlight: 16}},
		Ports: map[string]PortPolicy{"out": {}}, Fates: map[string]map[string]*pb.Fate{"in": fates}, Propose: w.propose, BatchCaller: w, Spool: spool,
		Fate: func(string, string) *pb.Fate { return nil }, NewID: uuid.NewString, Log: slog.New(slog.NewTextHandler(io.Discard, nil)),
	})
	defer w.e.Close()
	w.e.Attach(w, []string{"in"})
	for b.Loop() {
		for _, m := range listing {
			w.e.Handle(w, m)
		}
	}
	if n := w.entries.Load(); n > 0 {
		b.Errorf("%d entries in the ledger", n)
	}
}

// BenchmarkStates measures the status query that every node answers every ten seconds.
func BenchmarkStates(b *testing.B) {
	for _, items := range []int{1000, 400_000} {
		fates := make(map[string]*pb.Fate, items)
		for i := range items {
			fates[fmt.Sprint(i)] = &pb.Fate{State: pb.Fate_DELIVERED, MessageId: fmt.Sprint(i)}
		}
		b.Run(fmt.Sprint(items, " known items"), func(b *testing.B) {
			e := New(Config{
				Locations: []Location{{Name: "in", MaxInFlight: 1}}, Fates: map[string]map[string]*pb.Fate{"in": fates},
				Fate: func(string, string) *pb.Fate { return nil }, Log: slog.New(slog.DiscardHandler),
			})
			defer e.Close()
			b.ResetTimer()
			for range b.N {
				e.States()
			}
		})
	}
}
