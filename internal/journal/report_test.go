package journal

import (
	"bytes"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
)

func TestRateIgnoresABurstAndTheFirstDay(t *testing.T) {
	now := time.Date(2027, 3, 10, 12, 0, 0, 0, time.UTC)
	// written returns segments of 4 MiB, which follow each other from some time ago.
	written := func(ago, each time.Duration, count int) (segments []*segment) {
		for start := now.Add(-ago); len(segments) < count; start = start.Add(each) {
			span := &journalpb.Span{StartMs: start.UnixMilli(), EndMs: start.Add(each).UnixMilli()}
			segments = append(segments, &segment{summary: &journalpb.Summary{Spans: Spans{span}, Size: 4 << 20}})
		}
		return segments
	}
	for name, c := range map[string]struct {
		segments []*segment
		min, max int64 // MiB
	}{
		"first day":             {written(20*time.Hour, time.Hour, 20), 0, 0},
		"steady":                {written(2*day, 12*time.Hour, 4), 7, 8},
		"load test":             {written(30*time.Hour+10*time.Minute, time.Minute, 50), 0, 0},
		"busy only long ago":    {append(written(30*day, time.Hour, 100), written(3*day, day, 3)...), 3, 4},
		"one batch of 40 a day": {append(append(written(3*day, time.Minute, 10), written(2*day, time.Minute, 10)...), written(day, time.Minute, 10)...), 10, 40},
	} {
		if got := bytesPerDay(c.segments, now) >> 20; got < c.min || got > c.max {
			t.Errorf("%s: got %d MiB a day, want %d to %d", name, got, c.min, c.max)
		}
	}
}

func TestTimeOfAnEarlierReleaseIsNoHole(t *testing.T) {
	s := open(t, t.TempDir())
	add(t, s, 1, 10)
	upgraded := entry(100)
	upgraded.Partial = true
	s.Add(upgraded)
	add(t, s, 101, 110)
	add(t, s, 200, 210)
	if holes := s.Report().Holes; len(holes) != 1 || !holes[0].To.Equal(timeOf(200)) {
		t.Errorf("got the holes %v, want only the one before entry 200", holes)
	}
}

func TestReceiptsStartAfterTheUpgrade(t *testing.T) {
	s := open(t, t.TempDir())
	addPartial := func(first, last uint64) {
		for i := first; i <= last; i++ {
			e := entry(i)
			e.Partial = true
			s.Add(e)
			mustSync(t, s)
		}
	}
	addPartial(1, 10)
	add(t, s, 11, 20)
	addPartial(21, 25) // a node went back for a while
	add(t, s, 26, 30)

	var export bytes.Buffer
	if err := s.Reader().Export(t.Context(), &export, nil); err != nil {
		t.Fatal(err)
	}
	summary, err := Verify(&export)
	if err != nil {
		t.Fatal(err)
	}
	for source, since := range map[string]time.Time{"report": s.Report().ReceiptsSince, "export": ReceiptsSince(summary)} {
		if !since.After(timeOf(10)) || since.After(timeOf(11)) {
			t.Errorf("%s: got %v, want the upgrade at %v", source, since, timeOf(10))
		}
	}
}

func TestLackingLeavesOutWhatAHolderDoesNotNeed(t *testing.T) {
	now := timeOf(1000)
	holder := func(after, through uint64, maxAge time.Duration, bytes int64) *Report {
		span := &journalpb.Span{Cluster: cluster, After: after, Through: through, StartMs: timeOf(after + 1).UnixMilli()}
		return &Report{Retention: Retention{MaxAge: maxAge, MaxBytes: 1 << 30}, Spans: Spans{span}, Bytes: bytes}
	}
	for name, c := range map[string]struct {
		holders []*Report
		lacks   bool
	}{
		"nobody":        {nil, true},
		"empty":         {[]*Report{{}}, true},
		"still copying": {[]*Report{holder(500, 1000, day, 0)}, true},
		"a bit behind":  {[]*Report{holder(0, 990, day, 0)}, false},
		"expired":       {[]*Report{holder(500, 1000, 8*time.Hour, 0)}, false},
		"full":          {[]*Report{holder(500, 1000, day, 1<<30)}, false},
	} {
		if got := Lacking(Spans{{Cluster: cluster, Through: 1000}}, now, c.holders...); len(got) > 0 != c.lacks {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
