package tracking

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func named(name string, properties map[string]string) func(*Entry) {
	return func(st *Entry) { st.Name, st.Context = name, properties }
}

func TestSearchByTextWithAndWithoutCachedIndex(t *testing.T) {
	w := newWorld(t, small)
	w.note("id-7f3a", Received, named("Größe-ÄRGER.xml", map[string]string{"mail.from": "Anna@Example.com", "mail.token": "hunter2"}))
	w.note("id-7f3a", Settled)
	w.note("unreadable", Suspended, named("locked.csv", nil))
	check := func(when string) {
		t.Helper()
		for text, want := range map[string]string{
			"größe-ärger": "id-7f3a", "7F3A": "id-7f3a", "anna@example": "id-7f3a", "LOCKED": "unreadable", "hunter2": "", "AAAA": "", "mail.from": "",
		} {
			if got := messages(w.query(Query{Text: text})); got != want {
				t.Errorf("%s: %q finds %q, want %q", when, text, got, want)
			}
		}
	}
	check("in the active segment")
	w.fill("other", 2*minSegmentBytes)
	w.settle()
	check("in a closed segment")
	index := filepath.Join(w.cfg.Dir, "00000001"+textSuffix)
	writeFile(t, index, make([]byte, len(readFile(t, index))))
	check("with a corrupt index")
	w.close()
	if err := os.Remove(index); err != nil { // as left by an earlier version
		t.Fatal(err)
	}
	w.open()
	check("after an upgrade")
	readFile(t, index)
}

func TestPagesByArrivalMissNothing(t *testing.T) {
	w := newWorld(t, nil)
	const count = 300
	for i := range count { // noted out of order
		w.Note(Entry{At: w.cfg.Now().Add(-time.Duration(i*7%count) * time.Second), Message: fmt.Sprint("m", i), Location: "in", Kind: Received})
	}
	q, seen := Query{ByArrival: true, Limit: 40}, 0
	for {
		records, truncated, err := w.Query(soon(t), q)
		if err != nil {
			t.Fatal(err)
		}
		if seen, q.Until = seen+len(records), q.Page(records, truncated).Horizon; !truncated {
			break
		}
	}
	if seen != count {
		t.Errorf("the pages have %d messages, want %d", seen, count)
	}
}

func TestReplicaCatchesUpWithoutDuplicates(t *testing.T) {
	origin, replica := newWorld(t, small), newWorld(t, small)
	catchUp := func() {
		t.Helper()
		origin.settle()
		cursor, err := replica.LastCursor()
		for batch := []byte{0}; err == nil && len(batch) > 0; {
			if batch, cursor, err = origin.ReadBatch(cursor); err == nil {
				err = replica.AppendBatch(soon(t), batch)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for round := range 3 {
		origin.fill(fmt.Sprint("round", round), minSegmentBytes*3/2)
		catchUp()
		if got, want := replica.Stats().Steps, origin.Stats().Steps; got != want {
			t.Fatalf("round %d: the replica has %d steps, want %d", round, got, want)
		}
		origin.reopen()
		replica.reopen()
	}
	before := replica.Stats().Steps
	origin = newWorld(t, small) // a new disk
	origin.note("new", Received)
	catchUp()
	if got := replica.Stats().Steps; got != before+1 {
		t.Errorf("the replica has %d steps, want %d", got, before+1)
	}
	if err := replica.AppendBatch(soon(t), []byte("not a batch")); err == nil {
		t.Error("a corrupt batch was accepted")
	}
}

func TestMergeRemovesDuplicatesWithEqualTimes(t *testing.T) {
	a, b := Entry{Message: "m", Kind: Routed, Port: "a"}, Entry{Message: "m", Kind: Routed, Port: "b"}
	once, twice := []Record{newRecord([]Entry{a, b}, 0)}, []Record{newRecord([]Entry{a, b, a, b}, 0)}
	for _, merged := range [][]Record{Merge(once, once), Merge(twice)} {
		if got := merged[0].Steps; len(got) != 2 {
			t.Errorf("got %+v, want one step for each port", got)
		}
	}
}

func TestRetentionChangesWhileRunning(t *testing.T) {
	w := newWorld(t, nil)
	w.fill("m", 2*LeastMaxBytes)
	if err := w.SetRetention(LeastMaxBytes, 0); err != nil {
		t.Fatal(err)
	}
	w.noteAll("last")
	w.settle()
	if st := w.Stats(); st.Bytes > LeastMaxBytes || len(w.query(Query{Message: "last"})) != 1 {
		t.Errorf("after lowering the size: %+v", st)
	}
	if err := w.SetRetention(0, time.Nanosecond); err != nil {
		t.Fatal(err)
	}
	w.clock.pass(time.Second)
	if got := w.query(Query{}); len(got) != 0 {
		t.Errorf("%d messages are older than the new limit", len(got))
	}
}

func FuzzBatchAndIndex(f *testing.F) {
	framed := appendFrame(nil, &Entry{Message: "m", Kind: Received, Name: "Ä\n", Context: map[string]string{"a": "b"}})
	addChecksum(framed)
	f.Add(framed, []byte("ä"))
	f.Add(framed[frameHeader:], []byte{})
	f.Fuzz(func(t *testing.T, data, text []byte) {
		intactFrames(data)
		matchingOffsets(nil, data, text)
		x := indexer{arrivals: map[string]int64{}}
		if x.add(data, 0x1234); len(x.index) > 0 {
			if got := matchingOffsets(nil, x.index, nil); len(got) != 1 || got[0] != 0x1234 {
				t.Errorf("line %q has the offsets %v", x.index, got)
			}
		}
	})
}

func TestSearchByWordsAndErrorsAcrossSegments(t *testing.T) {
	w := newWorld(t, small)
	w.note("a", Received, named("ACME_1002.csv", nil))
	w.note("b", Received, named("ACME_1003.csv", nil))
	w.fill("other", 2*minSegmentBytes)
	w.note("a", Failed, func(st *Entry) { st.Text = "Permission denied" })
	w.note("b", Suspended, func(st *Entry) { st.Text = `quota exceeded: "{\"customer\":\"M\\u00fcller\"}"` })
	w.close()
	outdated := filepath.Join(w.cfg.Dir, "00000001.text")
	writeFile(t, outdated, []byte("an index without errors"))
	w.open()
	for words, want := range map[string]string{"acme*1002*": "a", "acme denied": "a", "quota": "b", "customer: Müller": "b", "1003.csv denied": ""} {
		if got := messages(w.query(Query{Search: words})); got != want {
			t.Errorf("%q finds %q, want %q", words, got, want)
		}
	}
	if _, err := os.Stat(outdated); err == nil {
		t.Error("the index of an earlier version was kept")
	}
}
