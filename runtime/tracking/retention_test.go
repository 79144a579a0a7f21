package tracking

import (
	"strings"
	"testing"
	"time"
)

func TestContentExpiresBeforeItsHistory(t *testing.T) {
	w := newWorld(t, small)
	for _, message := range []string{"evicted", "m1"} {
		w.noteAll(message)
		if err := w.Content(message, 0, strings.NewReader(strings.Repeat("x", 300<<10))); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Output("m1/abc", strings.NewReader("output")); err != nil {
		t.Fatal(err)
	}
	w.clock.pass(2 * time.Hour)
	w.settle()
	if st := w.Stats(); st.Contents != 2 || st.Originals.MaxAge != DefaultMaxAge || st.Originals.CutShort.IsZero() {
		t.Fatalf("without a period for content: %+v", st)
	}

	w.SetContentMaxAge(time.Hour)
	w.settle()
	if st := w.Stats(); st.Contents != 0 || st.Originals != (ContentReach{MaxAge: time.Hour}) {
		t.Errorf("after the content's period: %+v", st)
	}
	if got := messages(w.query(Query{})); got != "m1 evicted" {
		t.Errorf("the history has %q", got)
	}

	w.SetContentMaxAge(2 * DefaultMaxAge)
	if got := w.Stats().Outputs.MaxAge; got != DefaultMaxAge {
		t.Errorf("content outlasts its history: %v", got)
	}
}
