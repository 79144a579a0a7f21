package journal

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/datadir"
)

func TestRecordsAreFoundByTimeAndKeyBeforeAndAfterARestart(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	for first := uint64(1); first < 5000; first += 100 { // more than three days
		add(t, s, first, first+99)
	}
	s.Add(entry(5001, receipt("m5001", timeOf(5001)))) // not written yet
	for range 2 {
		wantMessages(t, s, names(1, 5001))
		wantGaps(t, s)
		if got := found(t, s, Query{Since: timeOf(1400), Until: timeOf(1600)}); !slices.Equal(got, names(1400, 1599)) {
			t.Errorf("by time: %v", got)
		}
		if got := found(t, s, Query{Keys: []string{"m5001", "m7", "other", ""}}); !slices.Equal(got, []string{"m7", "m5001"}) {
			t.Errorf("by key: %v", got)
		}
		if got := found(t, s, Query{Since: time.Date(1, 1, 2, 0, 0, 0, 0, time.UTC), Until: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)}); len(got) != 5001 {
			t.Errorf("distant bounds select %d records", len(got))
		}
		closeStore(t, s)
		s = open(t, dir)
	}
}

func TestEntriesThatAreAppliedAgainAreStoredOnce(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	add(t, s, 1, 10)
	closeStore(t, s)
	s = open(t, dir)
	size := s.Stats().Bytes
	add(t, s, 1, 10)
	if now := s.Stats().Bytes; now != size {
		t.Errorf("the journal grew from %d to %d bytes", size, now)
	}
	add(t, s, 8, 12)
	wantMessages(t, s, names(1, 12))
}

func TestRetriedProposalIsReturnedOnce(t *testing.T) {
	s := open(t, t.TempDir())
	add(t, s, 1, 3)
	s.Add(entry(4, receipt("m2", timeOf(2)), receipt("late", timeOf(1).Add(time.Second))))
	wantMessages(t, s, []string{"m1", "late", "m2", "m3"})
	for after, want := range map[uint64]string{0: "m1 m2 m3 late", 3: "late"} {
		var got []string
		for r, err := range s.Reader().Read(t.Context(), Position{cluster, after}, 4) {
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, r.GetDelivery().GetMessage())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("after %d: got %v, want %s", after, got, want)
		}
	}
}

func TestGapsAreWhereSpansDoNotJoin(t *testing.T) {
	s := open(t, t.TempDir())
	wantGaps(t, s, BeforeStart)
	add(t, s, 11, 20)
	add(t, s, 31, 40)
	restored := entry(50)
	restored.Cluster, restored.After = cluster+".1-00", 40
	s.Add(restored)
	gaps := wantGaps(t, s, BeforeStart, Missing, Break)
	want := []Gap{{To: timeOf(11)}, {From: timeOf(20).Add(-Slack), To: timeOf(31)}, {From: timeOf(40), To: timeOf(50)}}
	for i, g := range gaps {
		if !g.From.Equal(want[i].From) || !g.To.Equal(want[i].To) {
			t.Errorf("gap %d is %v, want %v", i, g, want[i])
		}
	}
	if gaps := s.Reader().Gaps(timeOf(31), timeOf(40)); len(gaps) > 0 {
		t.Errorf("a period within one span has gaps %v", gaps)
	}
	for _, err := range s.Reader().Read(t.Context(), Position{cluster, 15}, 35) {
		if !errors.Is(err, ErrMissing) {
			t.Errorf("reading across a hole: %v", err)
		}
	}
}

func TestExemptionsAreGapsAlsoInACopy(t *testing.T) {
	s := open(t, t.TempDir())
	partial := entry(1)
	partial.Partial = true
	s.Add(partial)
	for i := uint64(2); i < 5; i++ {
		period := &journalpb.Exemption{Reason: journalpb.Exemption_AT_LEAST_ONCE, Location: "in", FromMs: timeOf(i).UnixMilli(), ToMs: timeOf(i).UnixMilli() + 20_000}
		s.Add(entry(i, &journalpb.Record{AtNs: timeOf(i).UnixNano(), Kind: &journalpb.Record_Exemption{Exemption: period}}))
		mustSync(t, s)
	}
	other := open(t, t.TempDir())
	copyAll(t, s, other)
	gap := wantGaps(t, other, EarlierRelease, AtLeastOnce)[1]
	if gap.Location != "in" || !gap.From.Equal(timeOf(2)) || !gap.To.Equal(timeOf(4).Add(20*time.Second)) {
		t.Errorf("got %v", gap)
	}
}

func copyAll(t *testing.T, from, to *Store) {
	t.Helper()
	var stream bytes.Buffer
	if err := errors.Join(from.Reader().Export(t.Context(), &stream, nil), to.Import(&stream)); err != nil {
		t.Fatal(err)
	}
}

func TestDamageIsAGapUntilItIsCopied(t *testing.T) {
	damages := map[string]func(segment string, data []byte) error{
		"flipped byte": func(p string, data []byte) error { data[len(data)/2] ^= 1; return os.WriteFile(p, data, 0o600) },
		"cut short":    func(p string, data []byte) error { return os.WriteFile(p, data[:len(data)/2], 0o600) },
		"zeroed":       func(p string, data []byte) error { return os.WriteFile(p, make([]byte, len(data)), 0o600) },
		"deleted":      func(p string, _ []byte) error { return os.Remove(p) },
	}
	whole := open(t, t.TempDir())
	add(t, whole, 1, 4000)
	for name, damage := range damages {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := open(t, dir)
			for first := uint64(1); first < 4000; first += 200 {
				add(t, s, first, first+199)
			}
			path := filepath.Join(dir, "00000002"+segmentSuffix)
			data, err := os.ReadFile(path)
			if err = errors.Join(err, damage(path, data)); err != nil {
				t.Fatal(err)
			}
			for _, err = range s.Reader().Latest(t.Context(), Query{}) { // keeps the last error
			}
			if err == nil {
				t.Fatal("a read has skipped the damage")
			}
			await.Until(t, "the damage is noted", func() bool { return !s.Stats().DamagedAt.IsZero() })
			wantGaps(t, s, Missing)
			copyAll(t, whole, s)
			closeStore(t, s)
			s = open(t, dir)
			wantGaps(t, s)
			wantMessages(t, s, names(1, 4000))
		})
	}
}

func TestDamagedIndexIsRebuilt(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	add(t, s, 1, 10)
	closeStore(t, s)
	if err := os.WriteFile(filepath.Join(dir, "00000001"+indexSuffix), []byte(frameMagic), 0o600); err != nil {
		t.Fatal(err)
	}
	wantMessages(t, open(t, dir), names(1, 10))
}

func TestUnwritableDiskLosesNothingWithinTheLimit(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "journal")
	s := open(t, dir)
	if err := os.WriteFile(dir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.Add(entry(1, receipt("m1", timeOf(1))))
	if s.Sync(t.Context()) == nil || s.Stats().WriteError == nil {
		t.Fatal("the failure is not reported")
	}
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	add(t, s, 2, 2)
	if err := s.Stats().WriteError; err != nil {
		t.Fatal(err)
	}
	closeStore(t, s)
	wantMessages(t, open(t, dir), names(1, 2))
}

func TestTailDropsItsOldestEntriesWhileTheDiskHangs(t *testing.T) {
	var unwritten tail
	record := make([]byte, blockBytes)
	for i := uint64(1); i <= 2*maxTailBytes/blockBytes; i++ {
		unwritten.add(Entry{Position: Position{cluster, i}, After: i - 1, Records: [][]byte{record}})
	}
	if unwritten.bytes > maxTailBytes || unwritten.runs[0].after == 0 {
		t.Errorf("the tail has %d bytes, from entry %d", unwritten.bytes, unwritten.runs[0].after+1)
	}
}

func TestOldestSegmentsExpire(t *testing.T) {
	for name, limits := range map[string]Retention{"age": {MaxAge: time.Since(timeOf(9000))}, "size": {MaxBytes: 200_000}} {
		t.Run(name, func(t *testing.T) {
			s := open(t, t.TempDir())
			for first := uint64(1); first < 12_000; first += 200 {
				add(t, s, first, first+199)
			}
			wantGaps(t, s) // nothing is deleted before the limits are known
			s.SetRetention(limits)
			mustSync(t, s)
			wantGaps(t, s, BeforeStart)
			first := s.Stats().Spans[0].After + 1
			if first < 6000 || first > 9000 {
				t.Errorf("the journal begins with entry %d", first)
			}
			wantMessages(t, s, names(first, 12_000))
		})
	}
}

func TestJournalStopsGrowingOnAFullDiskButDoesNotShrink(t *testing.T) {
	dir := t.TempDir()
	roomy := open(t, dir)
	noise := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	addDays := func(s *Store, first, last uint64) {
		for day := first; day <= last; day++ {
			r := receipt(nameOf(day), timeOf(day))
			r.GetDelivery().Received.Sha256 = noise
			s.Add(Entry{Position: Position{cluster, day}, After: day - 1, AtMs: timeOf(day * 1500).UnixMilli(), Records: Encode(r)})
			mustSync(t, s)
		}
	}
	addDays(roomy, 1, 8)
	closeStore(t, roomy)
	s, err := Open(Config{Dir: dir, Disk: datadir.NewBudget(dir, func(string) (uint64, uint64, bool) { return 0, 100 << 30, true })})
	if err != nil {
		t.Fatal(err)
	}
	defer closeStore(t, s)
	addDays(s, 9, 11)
	wantMessages(t, s, names(4, 11))
}

func FuzzImport(f *testing.F) {
	span := &journalpb.Span{Cluster: cluster, Through: 1}
	b := newBlock(span, []Stored{{Position: Position{cluster, 1}, raw: Encode(receipt("m", epoch))[0]}}, nil)
	stored := &journalpb.Block{}
	if _, err := readFrame(bytes.NewReader(b.encode()), stored); err != nil {
		f.Fatal(err)
	}
	f.Add(b.encode(), stored.Records)
	f.Fuzz(func(t *testing.T, frame, records []byte) {
		checksummed := appendFrame(nil, &journalpb.Block{Summary: b.summary, Records: records})
		for _, data := range [][]byte{frame, checksummed} {
			read, _, err := readBlock(bytes.NewReader(data))
			if err != nil {
				continue
			}
			again, _, err := readBlock(bytes.NewReader(read.encode()))
			if err != nil || len(again.records) != len(read.records) {
				t.Fatalf("a block of %d records does not survive a copy: %v", len(read.records), err)
			}
		}
	})
}

func TestNewLimitsDeleteNothingDuringTheGracePeriod(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s, err := Open(Config{Dir: t.TempDir(), Grace: 10 * time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		defer closeStore(t, s)
		for first := uint64(1); first < 4000; first += 200 {
			add(t, s, first, first+199)
		}
		s.SetRetention(Retention{MaxBytes: 1000})
		time.Sleep(9 * time.Minute)
		wantGaps(t, s)
		time.Sleep(3 * time.Minute)
		wantGaps(t, s, BeforeStart)
	})
}

func TestAnotherClustersSegmentsAreIgnoredButKept(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	add(t, s, 1, 10)
	closeStore(t, s)
	s = open(t, dir)
	other := entry(1, receipt("other", timeOf(1)))
	other.Cluster = "another"
	s.Add(other)
	wantMessages(t, s, []string{"other"})
	closeStore(t, s)
	s = open(t, dir)
	s.SetCluster(cluster + ".1-00")
	wantMessages(t, s, names(1, 10))
}

func TestDamageWhileStoppedIsReported(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	add(t, s, 1, 10)
	closeStore(t, s)
	if err := os.Truncate(filepath.Join(dir, "00000001"+segmentSuffix), 20); err != nil {
		t.Fatal(err)
	}
	if open(t, dir).Stats().DamagedAt.IsZero() {
		t.Error("a truncated segment is not reported")
	}
}

func TestSegmentThatCannotBeOpenedIsNotDeleted(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	add(t, s, 1, 10)
	add(t, s, 2000, 2000)
	closeStore(t, s)
	// A link to itself cannot be opened, not even by root.
	path := filepath.Join(dir, "00000001"+segmentSuffix)
	if err := errors.Join(os.Rename(path, path+".aside"), os.Symlink(path, path)); err != nil {
		t.Skip(err)
	}
	s = open(t, dir)
	s.SetRetention(Retention{})
	mustSync(t, s)
	if _, err := os.Lstat(path); err != nil {
		t.Error(err)
	}
}
