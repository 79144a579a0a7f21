package tracking

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestTornTailIsTruncated(t *testing.T) {
	w := newWorld(t, nil)
	w.noteAll("m1")
	w.settle()
	before := w.Stats().Bytes
	w.note("m2", Received, func(st *Entry) { st.Context = map[string]string{"a": "b"} })
	w.settle()
	last := int(w.Stats().Bytes-before) - 2*entrySize
	w.close()
	path := w.files()[0]
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for missing := range last + 1 {
		if err := os.WriteFile(path, whole[:len(whole)-missing], 0o600); err != nil {
			t.Fatal(err)
		}
		w.open()
		w.note("m3", Received)
		want := "m3 m1"
		if missing == 0 {
			want = "m3 m2 m1"
		}
		if got := messages(w.query(Query{})); got != want {
			t.Errorf("%d bytes missing: got %s, want %s", missing, got, want)
		}
		w.reopen()
		if got := messages(w.query(Query{})); got != want {
			t.Errorf("%d bytes missing, opened again: got %s, want %s", missing, got, want)
		}
		w.close()
	}
	if w.log.lines("truncated an incomplete write") != last-1 {
		t.Errorf("%d lines in the log about %d torn tails", w.log.lines("truncated an incomplete write"), last-1)
	}
	w.open()
}

func TestTornTablesAreRebuilt(t *testing.T) {
	w := newWorld(t, small)
	n := w.fill("m", 200<<10)
	w.close()
	path := w.files()[0]
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, missing := range []int64{1, tailSize, tailSize + 1, 5000} {
		if err := os.Truncate(path, info.Size()-missing); err != nil {
			t.Fatal(err)
		}
		w.open()
		if st := w.Stats(); st.Steps != 4*n || st.Damaged != 0 {
			t.Errorf("%d bytes missing: %+v, want %d steps", missing, st, 4*n)
		}
		if again, err := os.Stat(path); err != nil || again.Size() != info.Size() {
			t.Errorf("%d bytes missing: the file has %d bytes, want %d (%v)", missing, again.Size(), info.Size(), err)
		}
		w.close()
	}
	w.open()
}

// spoil changes one byte of a file.
func spoil(t *testing.T, path string, at int64) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	data[at] ^= 0x55
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestCorruptStepIsSkipped(t *testing.T) {
	for _, c := range []struct {
		name   string
		closed bool
	}{{"growing", false}, {"closed", true}} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, small)
			w.noteAll("m1")
			n := 1
			if c.closed {
				n += w.fill("m", 100<<10)
			}
			w.close()
			spoil(t, w.files()[0], int64(len(segmentMagic)+frameHeader+9))
			w.open()
			if r := w.query(Query{Message: "m1"})[0]; kinds(r) != "routed sent settled" {
				t.Errorf("got %s", kinds(r))
			}
			if got := w.query(Query{Limit: MaxLimit}); len(got) != n {
				t.Errorf("%d messages are left of %d", len(got), n)
			}
			if w.Stats().Damaged == 0 || w.log.lines("corrupt history entr") != 1 {
				t.Errorf("%+v, %d lines in the log", w.Stats(), w.log.lines("corrupt history entr"))
			}
		})
	}
}

func TestUnreadableSegmentIsSkippedAndExpires(t *testing.T) {
	w := newWorld(t, small)
	w.fill("m", 100<<10)
	w.close()
	first, last := w.files()[0], w.files()[len(w.files())-1]
	spoil(t, first, int64(len(magicPrefix)))
	old := noon.Add(-8 * 24 * time.Hour)
	w.open()
	if w.log.lines("skipping unreadable") != 1 || len(w.query(Query{})) == 0 {
		t.Errorf("%d lines in the log, found %s", w.log.lines("skipping unreadable"), messages(w.query(Query{})))
	}
	w.close()
	spoil(t, last, int64(len(magicPrefix)))
	for _, path := range []string{first, last} {
		if err := os.Chtimes(path, old, old); err != nil {
			t.Fatal(err)
		}
	}
	w.open()
	if _, err := os.Stat(first); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the unreadable file is still there after its time (%v)", err)
	}
	w.noteAll("next")
	if got := messages(w.query(Query{Limit: 1})); got != "next" {
		t.Errorf("got %s", got)
	}
}

func TestUnrelatedFilesAreLeftAlone(t *testing.T) {
	w := newWorld(t, nil)
	w.close()
	for _, name := range []string{"notes.txt", "1.steps", "x.steps"} {
		if err := os.WriteFile(filepath.Join(w.cfg.Dir, name), []byte("mine"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	w.open()
	if st := w.Stats(); st.Segments != 0 {
		t.Errorf("got %+v", st)
	}
}

func TestUnwritableDiskDropsStepsAndLogs(t *testing.T) {
	w := newWorld(t, small)
	w.noteAll("m1")
	w.settle()
	// No new segment can be created while a directory has its name.
	blocker := w.segmentPath(2)
	if err := os.Mkdir(blocker, 0o700); err != nil {
		t.Fatal(err)
	}
	n := w.fill("lost", 200<<10)
	lost := w.Lost()
	if lost == 0 || lost > uint64(4*n) {
		t.Fatalf("%d of %d steps are lost", lost, 4*n)
	}
	if w.log.lines("cannot write the history; check the disk") != 1 || w.log.lines("entries were dropped") != 1 {
		t.Errorf("log:\n%s", w.log.text.String())
	}
	if err := os.Remove(blocker); err != nil {
		t.Fatal(err)
	}
	w.noteAll("m2")
	if got := messages(w.query(Query{Limit: 1})); got != "m2" || w.Lost() != lost {
		t.Errorf("got %s, lost %d, before %d", got, w.Lost(), lost)
	}
	if st := w.Stats(); uint64(st.Steps)+lost != uint64(4*n+8) {
		t.Errorf("%d kept and %d lost of %d", st.Steps, lost, 4*n+8)
	}
}
