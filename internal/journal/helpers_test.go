package journal

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
)

const cluster = "c"

var epoch = time.Now().Add(-100 * 24 * time.Hour).Truncate(time.Second)

func open(t testing.TB, dir string) *Store {
	t.Helper()
	s, err := Open(Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closeStore(t, s) })
	return s
}

func closeStore(t testing.TB, s *Store) {
	t.Helper()
	s.stop()
	<-s.ended
}

func mustSync(t testing.TB, s *Store) {
	t.Helper()
	if err := s.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// timeOf returns the time of an entry. There is one each minute.
func timeOf(index uint64) time.Time { return epoch.Add(time.Duration(index) * time.Minute) }

func nameOf(index uint64) string { return fmt.Sprintf("m%d", index) }

func receipt(message string, at time.Time) *journalpb.Record {
	sum := sha256.Sum256([]byte(message))
	d := &journalpb.Delivery{Message: message, Location: "in", Port: "out", Received: &journalpb.Checksum{Sha256: sum[:]}}
	return &journalpb.Record{AtNs: at.UnixNano(), Kind: &journalpb.Record_Delivery{Delivery: d}}
}

func entry(index uint64, records ...*journalpb.Record) Entry {
	return Entry{Position: Position{cluster, index}, After: index - 1, AtMs: timeOf(index).UnixMilli(), Records: Encode(records...)}
}

// add writes a block with one receipt for each of the entries.
func add(t testing.TB, s *Store, first, last uint64) {
	t.Helper()
	for i := first; i <= last; i++ {
		s.Add(entry(i, receipt(nameOf(i), timeOf(i))))
	}
	mustSync(t, s)
}

func names(first, last uint64) (all []string) {
	for i := first; i <= last; i++ {
		all = append(all, nameOf(i))
	}
	return all
}

// found returns the selected messages, earliest first.
func found(t testing.TB, s *Store, q Query) (messages []string) {
	t.Helper()
	for r, err := range s.Reader().Latest(t.Context(), q) {
		if err != nil {
			t.Fatal(err)
		}
		messages = append(messages, r.GetDelivery().GetMessage())
	}
	slices.Reverse(messages)
	return messages
}

func wantMessages(t testing.TB, s *Store, want []string) {
	t.Helper()
	if got := found(t, s, Query{}); !slices.Equal(got, want) {
		t.Fatalf("got %d messages, want %d: %.20v", len(got), len(want), got)
	}
}

func wantGaps(t testing.TB, s *Store, want ...Cause) []Gap {
	t.Helper()
	gaps := s.Reader().Gaps(time.Time{}, time.Time{})
	if !slices.EqualFunc(gaps, want, func(g Gap, c Cause) bool { return g.Cause == c }) {
		t.Fatalf("got gaps %v, want causes %v", gaps, want)
	}
	return gaps
}
