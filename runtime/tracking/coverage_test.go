package tracking

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func (w *world) all() []Record {
	w.t.Helper()
	records, _, err := w.Query(w.t.Context(), Query{Limit: MaxLimit})
	if err != nil {
		w.t.Fatal(err)
	}
	return records
}

func (w *world) overfill() {
	for i := range 800 {
		w.note(fmt.Sprint("m", i), Failed, func(st *Entry) { st.Text = strings.Repeat("x", 2000) })
		if i%100 == 0 {
			w.all()
		}
	}
}

func TestCoverageBeginsWhereSpaceRanOut(t *testing.T) {
	w := newWorld(t, small)
	w.noteAll("first")
	if c := w.Coverage(); !c.Removed.IsZero() || !c.Created.Equal(noon) {
		t.Errorf("a new store has the coverage %+v", c)
	}
	w.overfill()
	for _, when := range []string{"at first", "after a restart", "after an upgrade"} {
		for range w.Stats().Segments { // each query lets the writer index a segment, which can evict another
			w.all()
		}
		kept := w.all()
		oldest := kept[len(kept)-1].First
		c := w.Coverage()
		if gap := oldest.Sub(c.Removed); gap < 0 || gap > time.Millisecond || len(c.Gaps) > 0 {
			t.Errorf("%s: the oldest step is from %v, but the coverage is %+v", when, oldest, c)
		}
		if when == "at first" && !w.Stats().CutShort.Equal(c.Removed) {
			t.Errorf("cut short at %v, want %v", w.Stats().CutShort, c.Removed)
		}
		w.close()
		if when == "after a restart" {
			if err := os.Remove(filepath.Join(w.cfg.Dir, coverageFile)); err != nil {
				t.Fatal(err)
			}
		}
		w.open()
	}
}

func TestCoverageBeginsWhereStepsExpired(t *testing.T) {
	w := newWorld(t, nil)
	w.noteAll("first")
	w.all()
	w.clock.pass(DefaultMaxAge + time.Hour)
	w.all()
	w.reopen()
	if c := w.Coverage(); !c.Removed.After(noon) || !w.Stats().CutShort.IsZero() {
		t.Errorf("got the coverage %+v, cut short at %v", c, w.Stats().CutShort)
	}
}

func TestCrashLeavesAGap(t *testing.T) {
	w := newWorld(t, nil)
	w.noteAll("first")
	last := w.all()[0].Last
	path := filepath.Join(w.cfg.Dir, coverageFile)
	running, err := os.ReadFile(path)
	w.close()
	if err != nil || os.WriteFile(path, running, 0o600) != nil {
		t.Fatal(err)
	}
	w.clock.pass(time.Hour)
	w.open()
	w.reopen()
	if gaps := w.Coverage().Gaps; len(gaps) != 1 || !gaps[0].Crash || !gaps[0].From.Equal(last) || !gaps[0].To.Equal(last.Add(time.Hour)) {
		t.Errorf("got the gaps %+v, want a crash in the hour after %v", gaps, last)
	}
}

func TestDroppedStepsLeaveAGap(t *testing.T) {
	w := newWorld(t, nil)
	w.note("", Received)
	w.all()
	if gaps := w.Coverage().Gaps; len(gaps) != 1 || gaps[0].Crash {
		t.Errorf("got the gaps %+v, want one without a crash", gaps)
	}
}

func TestUntrackedPeriodOutlastsARestart(t *testing.T) {
	w := newWorld(t, nil)
	w.NoteUntracked("quiet")
	w.all()
	w.clock.pass(time.Hour)
	w.NoteUntracked("quiet")
	w.reopen()
	if g := w.Coverage().Untracked["quiet"]; !g.From.Equal(noon) || !g.To.After(noon.Add(time.Hour)) {
		t.Errorf("got %+v, want the hour after %v", g, noon)
	}
}

func TestFactsAreStoredBesideTheProperties(t *testing.T) {
	w := newWorld(t, nil)
	parts := []apitypes.Checksum{{Size: 3, SHA256: "abc"}}
	properties := map[string]string{factsKey: `{"parts":[{"size":9}]}`}
	for i := range 20 {
		properties[fmt.Sprint("p", i)] = strings.Repeat("x", 1000)
	}
	receipt := Facts{Receipt: &apitypes.DeliveryReceipt{Parts: parts, Answer: "250 ok"}, Confirms: true}
	w.note("m", Received, func(st *Entry) { st.Context, st.Parts = properties, parts })
	w.note("m", Sent, func(st *Entry) { st.Facts = receipt })
	w.note("m", Sent, func(st *Entry) {
		st.Receipt = &apitypes.DeliveryReceipt{Parts: parts, Answer: strings.Repeat("<", maxPayload)}
	})
	w.reopen()
	r := w.all()[0]
	if _, forged := r.Context[factsKey]; forged || r.Context["p0"] == "" || !reflect.DeepEqual(r.Steps[0].Parts, parts) {
		t.Errorf("got the parts %v and %d properties", r.Steps[0].Parts, len(r.Context))
	}
	if !reflect.DeepEqual(r.Steps[1].Facts, receipt) || r.Steps[2].Receipt.Body() != parts[0] {
		t.Errorf("got the receipts %+v and %+v", r.Steps[1].Receipt, r.Steps[2].Receipt)
	}
}

// A replica on version 0.6.0 takes the facts for a property, and returns the step without them.
func TestMergePrefersTheStepWithFacts(t *testing.T) {
	step := Entry{At: noon, Message: "m", Kind: Sent, Port: "a"}
	old := Record{Message: "m", Steps: []Entry{step}, Context: map[string]string{factsKey: "{}"}}
	step.Receipt = &apitypes.DeliveryReceipt{Answer: "ok"}
	r := Merge([]Record{old}, []Record{{Message: "m", Steps: []Entry{step}}})[0]
	if len(r.Steps) != 1 || r.Steps[0].Receipt == nil || r.Context != nil {
		t.Errorf("got %+v", r)
	}
}
