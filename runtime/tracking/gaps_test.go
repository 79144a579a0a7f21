package tracking

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
)

const sector = 512

// stepTimes returns the times of all readable steps. Like an export, it reads them by arrival.
func (w *world) stepTimes() map[time.Time]bool {
	times := map[time.Time]bool{}
	for _, r := range w.query(Query{ByArrival: true, Limit: MaxLimit}) {
		for _, st := range r.Steps {
			times[st.At] = true
		}
	}
	return times
}

// missing returns how many of the steps are gone. Each must be in a gap.
func (w *world) missing(before map[time.Time]bool) (n int) {
	w.t.Helper()
	after := w.stepTimes()
	c := w.Coverage()
	for at := range before {
		if after[at] {
			continue
		}
		n++
		inGap := slices.ContainsFunc(c.Gaps, func(g Gap) bool { return !at.Before(g.From) && !at.After(g.To) })
		if !inGap && !at.Before(c.Removed) {
			w.t.Fatalf("the step at %v is gone, but the coverage is %+v", at, c)
		}
	}
	return n
}

func TestDamageIsAGap(t *testing.T) {
	zero := func(at int) func([]byte) []byte {
		return func(b []byte) []byte { clear(b[at : at+sector]); return b }
	}
	for _, damage := range []struct {
		name  string
		apply func([]byte) []byte // nil deletes the file
		local bool                // it costs only a sector's messages
	}{
		{"first sector zeroed", zero(0), true},
		{"later sector zeroed", zero(4 * sector), true},
		{"length changed", func(b []byte) []byte { b[len(segmentMagic)] ^= 1; return b }, true},
		{"truncated", func(b []byte) []byte { return b[:len(b)/2] }, false},
		{"truncated between steps", func(b []byte) []byte {
			_, length := nextFrame(b[len(segmentMagic):])
			return b[:len(segmentMagic)+length]
		}, false},
		{"emptied", func([]byte) []byte { return nil }, false},
		{"deleted", nil, false},
	} {
		for i, segment := range []string{"first", "middle", "active"} {
			t.Run(damage.name+"/"+segment, func(t *testing.T) {
				w := newWorld(t, small)
				w.fill("m", 200<<10)
				before := w.stepTimes()
				w.close()
				if len(w.files()) != 3 {
					t.Fatalf("got the segments %v, want three", w.files())
				}
				if path := w.files()[i]; damage.apply != nil {
					writeFile(t, path, damage.apply(readFile(t, path)))
				} else if err := os.Remove(path); err != nil {
					t.Fatal(err)
				}
				w.clock.pass(time.Hour)
				w.open()
				if n := w.missing(before); n == 0 || damage.local && n > 16 {
					t.Errorf("%d of %d steps are gone", n, len(before))
				}
				w.noteAll("next")
				w.clock.pass(time.Hour)
				w.reopen()
				w.missing(before)
				for _, g := range w.Coverage().Gaps {
					if !g.Damage || g.To.After(noon.Add(90*time.Minute)) {
						t.Errorf("got the gap %+v, want damage that ends with the first start after it", g)
					}
				}
			})
		}
	}
}

func TestCleanRestartsLeaveNoGap(t *testing.T) {
	w := newWorld(t, small)
	for range 3 {
		w.reopen()
		w.overfill()
	}
	w.clock.pass(2 * DefaultMaxAge)
	w.reopen()
	w.reopen()
	w.noteAll("next")
	w.reopen()
	if gaps := w.Coverage().Gaps; len(gaps) > 0 {
		t.Errorf("got the gaps %+v", gaps)
	}
}

func TestDamagedCoverageForgetsNoGap(t *testing.T) {
	w := newWorld(t, nil)
	w.noteAll("m")
	w.note("", Received) // dropped
	w.settle()
	w.close()
	path := filepath.Join(w.cfg.Dir, coverageFile)
	intact := readFile(t, path)
	for name, data := range map[string][]byte{
		"emptied":   nil,
		"truncated": intact[:len(intact)/2],
		"flipped":   bytes.Replace(intact, []byte(`"gaps"`), []byte(`"gapr"`), 1),
	} {
		writeFile(t, path, data)
		w.open()
		if gaps := w.Coverage().Gaps; len(gaps) != 1 || gaps[0].From.After(noon) || gaps[0].To.Before(w.clock.Now()) {
			t.Errorf("%s: got the gaps %+v, want one until now", name, gaps)
		}
		w.close()
	}
}

func TestPowerCutAfterCloseLosesNothing(t *testing.T) {
	disks.Each(t, func(t *testing.T, d *disks.Disk) {
		w := newWorld(t, func(c *Config) { small(c); c.Dir = d.Dir })
		w.fill("m", 200<<10)
		before := w.stepTimes()
		w.close()
		d.Cut(t)
		w.open()
		if n, gaps := w.missing(before), w.Coverage().Gaps; n > 0 || len(gaps) > 0 {
			t.Errorf("%d of %d steps are gone, with the gaps %+v", n, len(before), gaps)
		}
	})
}

func TestStepsAreSyncedInTheBackground(t *testing.T) {
	disks.Each(t, func(t *testing.T, d *disks.Disk) {
		w := newWorld(t, func(c *Config) { c.Dir = d.Dir })
		w.noteAll("m")
		before := w.stepTimes()
		// The syncer saves the coverage after the steps, so the second save follows a whole round.
		for _, location := range []string{"first", "second"} {
			w.NoteUntracked(location)
			await.Until(t, "the coverage is saved", func() bool {
				c, _ := readCoverage(d.Dir)
				return !c.Untracked[location].To.IsZero()
			})
		}
		d.Fail(t)
		w.close()
		d.Cut(t)
		w.open()
		if n, gaps := w.missing(before), w.Coverage().Gaps; n > 0 || len(gaps) != 1 || !gaps[0].Crash {
			t.Errorf("%d of %d steps are gone, with the gaps %+v; want only a crash", n, len(before), gaps)
		}
	})
}
