package tracking

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const personal = "zebra"

// erasingWorld is a world whose set of erased messages the test controls.
type erasingWorld struct {
	*world
	erased atomic.Pointer[map[string]bool]
}

func newErasingWorld(t *testing.T) *erasingWorld {
	w := &erasingWorld{}
	w.erased.Store(&map[string]bool{})
	w.world = newWorld(t, func(c *Config) {
		c.MaxBytes = 8 << 20
		c.Erased = func() map[string]bool { return *w.erased.Load() }
	})
	return w
}

func (w *erasingWorld) erase(message string) {
	w.t.Helper()
	w.erased.Store(&map[string]bool{message: true})
	if err := w.Erase(soon(w.t)); err != nil {
		w.t.Fatal(err)
	}
}

func (w *erasingWorld) notePersonal(message string) {
	w.note(message, Received, named("a.json", map[string]string{"custom.customer": personal, "fairlead.part": "1"}))
	for _, kind := range []string{Failed, Suspended, Dropped, "of-a-later-version"} {
		w.note(message, kind, func(e *Entry) { e.Text = "step 1: no customer " + personal })
	}
	w.note(message, Discarded, func(e *Entry) { e.Text = "refused " + personal })
	w.settle()
}

func (w *erasingWorld) checkGone() {
	w.t.Helper()
	w.settle()
	_ = filepath.WalkDir(w.cfg.Dir, func(path string, _ fs.DirEntry, _ error) error {
		if data, _ := os.ReadFile(path); bytes.Contains(data, []byte(personal)) {
			w.t.Errorf("%s has erased data", path)
		}
		return nil
	})
}

func (w *erasingWorld) pull(from *erasingWorld, after Cursor) Cursor {
	w.t.Helper()
	for {
		batch, next, err := from.ReadBatch(after)
		if err == nil && len(batch) == 0 {
			return next
		}
		if err == nil {
			err = w.AppendBatch(soon(w.t), batch)
		}
		if err != nil {
			w.t.Fatal(err)
		}
		after = next
	}
}

func TestEraseLeavesTheRestOfTheHistoryIntact(t *testing.T) {
	w := newErasingWorld(t)
	w.notePersonal("m1")
	w.fill("other", 300<<10)
	w.notePersonal("m1")
	w.note("m1", Sent, func(e *Entry) { e.Receipt = &apitypes.DeliveryReceipt{Parts: []apitypes.Checksum{{SHA256: "aa"}}} })
	w.note("m1", Discarded, func(e *Entry) { e.Text = "by anna" })
	for _, err := range []error{
		w.Content("m1", 0, strings.NewReader(personal)), w.Content("m1", ManifestPart, strings.NewReader(personal)),
		w.Output("m1/refused", strings.NewReader(personal)), w.Output("m2/aa", strings.NewReader("other")),
		w.copyContent(&w.content.outputs, contentName("m1/aa", 0), "", strings.NewReader(personal)), // as version 0.7.0 does
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	w.reopen()
	others, steps := w.query(Query{Search: "other", Limit: MaxLimit}), w.Stats().Steps
	running := w.view()

	w.erase("m1")
	w.checkGone()
	if _, err := running[0].readFrames(); err != nil {
		t.Errorf("a running query fails: %v", err)
	}
	w.release(running)
	w.reopen()
	w.checkGone()
	if st := w.Stats(); st.Steps != steps || st.Damaged > 0 || st.Contents != 1 || len(w.Coverage().Gaps) > 0 {
		t.Errorf("got %+v and %+v, want %d steps and no gaps", st, w.Coverage(), steps)
	}
	if owners, _ := filepath.Glob(w.contentPath("*" + ownerSuffix)); len(owners) != 1 {
		t.Errorf("owner files: %v", owners)
	}
	if got := w.query(Query{Search: "other", Limit: MaxLimit}); len(got) == 0 || !reflect.DeepEqual(got, others) {
		t.Errorf("other messages have changed: %d of %d", len(got), len(others))
	}
	r := w.query(Query{Search: "a.json"})[0]
	got := fmt.Sprint(r.Context, r.Steps[1].Text, ", ", r.Steps[len(r.Steps)-1].Text)
	if want := "map[fairlead.erased:true fairlead.part:1]step (erased), by anna"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	before, _ := os.Stat(w.files()[0])
	w.erase("m1")
	if after, _ := os.Stat(w.files()[0]); !os.SameFile(before, after) {
		t.Error("a second call has rewritten a segment")
	}
}

func TestEraseRemovesDamagedSteps(t *testing.T) {
	w := newErasingWorld(t)
	w.notePersonal("m1")
	w.fill("other", 300<<10)
	path := w.files()[0]
	w.close()
	writeFile(t, path, bytes.Replace(readFile(t, path), []byte("a.json"), []byte("b.json"), 1))
	writeFile(t, strings.TrimSuffix(path, segmentSuffix)+rewriteSuffix, []byte(personal)) // from a crash
	w.open()
	w.erase("m1")
	w.reopen()
	w.checkGone()
	if gaps := w.Coverage().Gaps; len(gaps) != 1 || !gaps[0].Damage {
		t.Errorf("the damage is not reported: %+v", gaps)
	}
}

func TestReplicaDoesNotTakeErasedDataBack(t *testing.T) {
	origin, replica := newErasingWorld(t), newErasingWorld(t)
	origin.notePersonal("m1")
	replica.erase("m1")
	replica.pull(origin, Cursor{})
	replica.checkGone()
	if got, want := replica.Stats().Steps, origin.Stats().Steps; got != want {
		t.Errorf("the replica has %d of %d steps", got, want)
	}
}

func TestReplicaContinuesAfterItsLastStepWasErased(t *testing.T) {
	origin, replica := newErasingWorld(t), newErasingWorld(t)
	origin.noteAll("other")
	origin.notePersonal("m1")
	cursor := replica.pull(origin, Cursor{})
	origin.erase("m1")
	origin.noteAll("later")
	origin.settle()
	replica.pull(origin, cursor)
	for _, message := range []string{"other", "later"} {
		if got := kinds(replica.query(Query{Message: message})[0]); got != "received routed sent settled" {
			t.Errorf("%s has the steps %s", message, got)
		}
	}
}
