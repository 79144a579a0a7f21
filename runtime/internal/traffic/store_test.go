package traffic

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

var oneFlow = Names{Locations: map[string]bool{"in": true}, Ports: map[string]string{"out": "out", "former": "out"}}

func open(file string, names Names) *Store {
	return Open(Config{File: file, Names: func() Names { return names }, Log: slog.New(slog.DiscardHandler)})
}

func newStore(t testing.TB) *Store { return open(filepath.Join(t.TempDir(), "traffic"), oneFlow) }

func copyAll(from, to *Store) {
	batches, _ := from.changes(0)
	for _, b := range batches {
		to.merge(b)
	}
}

func wantSent(t *testing.T, s *Store, want uint64) {
	t.Helper()
	if _, sent := s.Totals(); sent["out"] != want {
		t.Fatalf("sent %d, want %d", sent["out"], want)
	}
}

func TestPeriods(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s := newStore(t)
		s.Sent("in", "former", 100, time.Second)
		s.Sent("in#2", "out", 50, 3*time.Second)
		s.PortFailed("out")
		s.flush()
		want := api.TrafficPoint{Messages: 2, Bytes: 150, Failures: 1, Finished: 2, LatencyMS: 2000, MaxLatencyMS: 3000}
		summary, _ := s.TrafficSummary(t.Context())
		if l := summary.Links; len(l) != 1 || l[0] != (api.TrafficLink{Location: "in", Port: "out", PerMinute: 0.4}) || summary.Ports["out"].Hour[59] != 2 {
			t.Errorf("summary is %+v", summary)
		}
		start := time.Now()
		for _, c := range []struct {
			period string
			length time.Duration
			steps  int
		}{{"hour", time.Hour, 60}, {"day", 24 * time.Hour, 96}, {"month", 720 * time.Hour, 120}} {
			time.Sleep(time.Until(start.Add(c.length - time.Second)))
			s.prune()
			got, err := s.PortTraffic(t.Context(), "out", c.period)
			if err != nil || len(got.Points) != c.steps || got.Points[0] != want || !got.Start.Equal(start) {
				t.Fatalf("%s: got %+v, %v; want %+v first", c.period, got, err, want)
			}
			time.Sleep(time.Second)
			if got, _ = s.PortTraffic(t.Context(), "out", c.period); got.Points[0].Messages != 0 {
				t.Errorf("%s: the messages did not expire", c.period)
			}
		}
		s.Sent("removed", "removed", 1, 0)
		s.flush()
		time.Sleep(721 * time.Hour)
		s.prune()
		if wantSent(t, s, 2); len(s.series) != 2 {
			t.Errorf("%d series are left, want only the two totals of the deployed port", len(s.series))
		}
	})
}

func TestCopiesCountOnceAndOutliveTheirWriter(t *testing.T) {
	a, b, c := newStore(t), newStore(t), newStore(t)
	a.Sent("in", "out", 1, 0)
	a.Save()
	copyAll(a, c)
	a.Sent("in", "out", 1, 0)
	b.Sent("in", "out", 1, 0)
	copyAll(a, b)
	copyAll(c, b) // an older copy
	copyAll(b, c)
	wantSent(t, b, 3)
	wantSent(t, c, 3)
	before := c.sequence
	if copyAll(b, c); c.sequence != before {
		t.Error("a repeated copy counts as a change, so nodes would pass it around forever")
	}

	a = open(a.cfg.File, oneFlow) // crashed before it saved the second message
	wantSent(t, a, 1)
	copyAll(c, a)
	a.Sent("in", "out", 1, 0)
	copyAll(a, c)
	wantSent(t, c, 4)
}

func TestFileIsCompactedAndToleratesTruncation(t *testing.T) {
	s := newStore(t)
	size := func() int64 {
		info, err := os.Stat(s.cfg.File)
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	send := func(n int) {
		for range n {
			s.Sent("in", "out", 1, 0)
			s.Save()
		}
	}
	send(20)
	wantSent(t, open(s.cfg.File, oneFlow), 20)
	long := size()
	s.journal.room = 1
	if send(2); size() > long/4 {
		t.Errorf("the file has %d bytes after compaction, and had %d before", size(), long)
	}
	send(2)
	if err := os.Truncate(s.cfg.File, size()-1); err != nil {
		t.Fatal(err)
	}
	s = open(s.cfg.File, oneFlow)
	wantSent(t, s, 23)
	send(1)
	wantSent(t, open(s.cfg.File, oneFlow), 24)
}

func FuzzBatch(f *testing.F) {
	s := newStore(f)
	s.Sent("in", "out", 1, time.Second)
	batches, _ := s.changes(0)
	seed, _ := proto.Marshal(batches[0])
	f.Add(seed)
	f.Add([]byte{0, 0, 0, 9, 0, 0, 0, 0, 1})
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _, _ = readFrame(data)
		if batch := (&peerpb.TrafficBatch{}); proto.Unmarshal(data, batch) == nil {
			s := open("", oneFlow)
			s.merge(batch)
			if _, err := s.TrafficSummary(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func BenchmarkMessage(b *testing.B) {
	var r Recorder
	b.ReportAllocs()
	for b.Loop() {
		r.Received("supplier-orders", 1000)
		r.Sent("supplier-orders", "erp", 1000, time.Millisecond)
		r.Completed("supplier-orders", time.Millisecond)
	}
}

// BenchmarkSummary reads 1,000 endpoints that have traffic in every step of every period.
func BenchmarkSummary(b *testing.B) {
	names := Names{Locations: map[string]bool{}, Ports: map[string]string{}}
	s := open(filepath.Join(b.TempDir(), "traffic"), names)
	for i := range 500 {
		location, port := fmt.Sprint("in-", i), fmt.Sprint("out-", i)
		names.Locations[location], names.Ports[port] = true, port
		for _, k := range []key{{record: location}, {port: port}, {location, port}} {
			in := &peerpb.TrafficSeries{Record: k.record, Port: k.port}
			for _, r := range resolutionsOf(k) {
				for step := range r.steps {
					in.Buckets = append(in.Buckets, r.seconds, r.first(time.Now())+step, 1000, 1e7, 1, 1000, 1e7, 1e5)
				}
			}
			s.merge(&peerpb.TrafficBatch{Series: []*peerpb.TrafficSeries{in}})
		}
	}
	s.journal.room = 0
	s.Save()
	for b.Loop() {
		if summary, _ := s.TrafficSummary(b.Context()); len(summary.Ports) != 500 {
			b.Fatalf("%d ports", len(summary.Ports))
		}
	}
	b.ReportMetric(float64(s.journal.room-journalSlack), "file-bytes")
}

func TestLastReceived(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		check := func(when string, s *Store, want time.Time) {
			t.Helper()
			if got, _ := s.Latest(); !got["in"].Equal(want) {
				t.Errorf("%s: got %v, want %v", when, got, want)
			}
		}
		owner, successor, upgraded := newStore(t), newStore(t), newStore(t)
		time.Sleep(100 * time.Second)
		received := time.Now()
		owner.Received("in", 1)
		check("on the owner", owner, received)

		time.Sleep(10 * time.Minute)
		owner.LocationFailed("in")
		owner.Sent("in", "out", 1, 0)
		copyAll(owner, successor)
		check("after a failover", successor, received)

		batches, _ := owner.changes(0)
		for _, series := range batches[0].Series {
			series.Latest = 0
		}
		upgraded.merge(batches[0])
		check("from an earlier version", upgraded, received.Truncate(time.Minute))

		owner.Save()
		time.Sleep(90 * 24 * time.Hour)
		restarted := open(owner.cfg.File, oneFlow)
		restarted.prune()
		check("after a restart", restarted, received)
	})
}

func TestRateNeverRisesWithoutMessages(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s := newStore(t)
		s.Sent("in", "out", 1, time.Second)
		s.flush()
		last := 0.2
		for range 40 {
			time.Sleep(10 * time.Second)
			summary, _ := s.TrafficSummary(t.Context())
			rate := summary.Ports["out"].PerMinute
			if rate > last {
				t.Fatalf("the rate rose from %v to %v", last, rate)
			}
			last = rate
		}
		if last != 0 {
			t.Errorf("the rate ends at %v, want 0", last)
		}
	})
}
