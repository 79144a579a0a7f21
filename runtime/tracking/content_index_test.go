package tracking

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/iotest"
	"time"
)

// copySize is such that a small store holds four copies.
const copySize = 110 << 10

func (w *world) keepOriginal(message string) {
	w.t.Helper()
	w.clock.pass(time.Second)
	w.keep(message, 0, make([]byte, copySize))
	w.clock.pass(time.Millisecond)
	w.keep(message, ManifestPart, nil)
}

func (w *world) keepOutput(key string) {
	w.t.Helper()
	w.clock.pass(time.Second)
	if err := w.Output(key, bytes.NewReader(make([]byte, copySize))); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) wantCopies(want bool, keys ...string) {
	w.t.Helper()
	for _, key := range keys {
		if _, err := w.kept(key, 0); (err == nil) != want {
			w.t.Errorf("%s: got %v, want a copy: %t", key, err, want)
		}
	}
}

func TestOriginalsAreEvictedLast(t *testing.T) {
	w := newWorld(t, small)
	w.keepOriginal("a")
	for i := range 5 {
		w.keepOutput(fmt.Sprint("a/", i))
	}
	w.wantCopies(true, "a", "a/2", "a/3", "a/4")
	for _, message := range []string{"b", "c", "d"} {
		w.keepOriginal(message)
	}
	w.keepOutput("d/0")
	w.wantCopies(true, "a", "b", "c", "d")
	w.wantCopies(false, "a/4", "d/0")
	if st := w.Stats(); !st.Originals.CutShort.IsZero() || !st.Outputs.CutShort.Equal(w.cfg.Now()) {
		t.Errorf("got %+v, want only the outputs cut short, until now", st)
	}
}

func TestStoredCopiesWithoutAManifestAreOutputs(t *testing.T) {
	w := newWorld(t, small)
	for _, message := range []string{"a", "b"} {
		w.keepOriginal(message)
		w.keep(message+"/0", 0, make([]byte, copySize)) // as release 0.7.0 stored an output
	}
	w.reopen()
	w.keepOriginal("c")
	w.wantCopies(true, "a", "b", "c", "b/0")
	w.wantCopies(false, "a/0")
}

func TestFailedCopyEvictsNothing(t *testing.T) {
	w := newWorld(t, small)
	w.keepOriginal("a")
	w.keepOutput("a/0")
	w.fill("m", 1<<20)
	w.settle()
	steps := w.Stats().Steps
	zeros := func(size int) io.Reader { return io.MultiReader(bytes.NewReader(make([]byte, size))) }
	if err := w.Content("large", 0, zeros(600<<10)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a large part: %v", err)
	}
	if err := w.Content("broken", 0, io.MultiReader(zeros(500<<10), iotest.ErrReader(io.ErrClosedPipe))); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("a broken reader: %v", err)
	}
	if err := w.Output("a/1", zeros(500<<10)); err != nil {
		t.Errorf("an output without room: %v", err)
	}
	w.wantCopies(true, "a", "a/0")
	if left := w.Stats().Steps; left != steps {
		t.Errorf("%d of %d steps are left", left, steps)
	}
	w.keepOriginal("b") // the reservations were released
}

func TestEvictionOfOriginalsIsRemembered(t *testing.T) {
	w := newWorld(t, small)
	for i := range 5 {
		w.keepOriginal(fmt.Sprint("m", i))
	}
	if _, err := w.kept("m0", ManifestPart); !errors.Is(err, ErrNoContent) {
		t.Errorf("the manifest of an evicted copy: %v", err)
	}
	w.reopen()
	if got := w.Stats().Originals; !got.CutShort.Equal(noon.Add(time.Second)) || !got.Oldest.After(got.CutShort) {
		t.Errorf("got %+v, want it cut short after the first copy", got)
	}
	w.clock.pass(DefaultMaxAge)
	if got := w.Stats().Originals; !got.CutShort.IsZero() {
		t.Errorf("got %+v for a copy that would have expired", got)
	}
}
