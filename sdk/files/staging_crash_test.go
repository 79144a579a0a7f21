package files_test

import (
	"crypto/md5"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// stagingCase is a port and the server that it writes to.
type stagingCase struct {
	name        string
	port        files.Port
	renameStyle renameStyle
	// occupied puts another message under the final name, which no consumer takes.
	occupied bool
}

func stagingCases(t *testing.T) (all []stagingCase) {
	t.Helper()
	variants := map[string]func(*files.Port){
		"plain":        func(*files.Port) {},
		"shared names": func(p *files.Port) { p.OneTemporary = true },
		"visible":      func(p *files.Port) { p.Placement.TemporaryNames = files.NamesVisible },
		"short":        func(p *files.Port) { p.Placement.TemporaryNames = files.NamesShort },
		"checksum":     func(p *files.Port) { p.Placement.Checksum, p.TemporaryDirectory = files.SumMD5, "tmp" },
		"resume":       func(p *files.Port) { p.Resume, p.OneTemporary = true, true },
	}
	for variant, change := range variants {
		for manner, m := range map[string]renameStyle{"replaces": replaces, "refuses": refuses, "links": links} {
			for _, c := range []struct {
				ifExists, name string
				occupied       bool
			}{
				{files.ExistsReplace, "order.xml", false}, {files.ExistsReplace, "order.xml", true},
				{files.ExistsRename, "order.xml", false}, {files.ExistsRename, "order.xml", true},
				{files.ExistsFail, "{{fairlead.id}}.xml", false},
			} {
				port := files.Port{Name: template(t, c.name), Placement: files.Placement{IfExists: c.ifExists}}
				change(&port)
				all = append(all, stagingCase{fmt.Sprintf("%s/%s/%s/occupied=%v", variant, manner, c.ifExists, c.occupied), port, m, c.occupied})
			}
		}
	}
	return all
}

// run tracks one message through the runtime's send sequence, with the ledger's record of it.
type run struct {
	stagingCase
	t    *testing.T
	disk *memory
	m    *sdk.Message
	// copies is how often the consumer has taken the message.
	copies int
	// marker is the ID of the message's batch, if it has one.
	marker string

	receipt                        string
	attempted, delivered, released bool
	inDoubt, replaced              bool
}

const (
	orderContent = "one order"
	otherContent = "another order"
)

func newRun(t *testing.T, c stagingCase) *run {
	t.Helper()
	r := &run{stagingCase: c, t: t, disk: newMemory(), m: newMessage(t, orderContent)}
	r.m.Context = map[string]string{"fairlead.id": r.m.ID}
	if c.occupied {
		r.disk.put("out/order.xml", otherContent)
	}
	return r
}

func (r *run) process() *process { return &process{memory: r.disk, renameStyle: r.renameStyle} }

// own does one owner's work. It waits for the lock of a crashed owner to expire.
func (r *run) own(p *process) error {
	err := r.attempt(p)
	if sdk.IsBusy(err) {
		r.disk.ticks += time.Hour
		err = r.attempt(p)
	}
	return err
}

// attempt tries to complete the delivery, starting from the ledger's record.
func (r *run) attempt(p *process) error {
	k, ctx, m := p.open(r.t, r.port), r.t.Context(), *r.m
	repeated, batches := r.receipt != "", k.(sdk.BatchStager)
	inBatch := r.marker != "" && batches.SharesMarkers()
	if inBatch && !r.attempted {
		if err := batches.Mark(ctx, r.marker); err != nil {
			r.attempted = true
			return err
		}
	}
	if inBatch && (repeated || !r.attempted) {
		m.SetMarker(r.marker)
	}
	if !repeated {
		m.Attempted, r.attempted = r.attempted, true
		receipt, err := k.Stage(ctx, &m)
		if err != nil {
			return err
		}
		if r.consume(); r.copies > 0 {
			r.t.Fatal("the message arrived before Publish")
		}
		r.receipt = receipt
	}
	if !r.delivered {
		result, err := k.Publish(ctx, &m, r.receipt, repeated)
		if err != nil {
			return err
		}
		if r.inDoubt = result.Arrival != sdk.Arrived; r.inDoubt {
			return nil
		}
		r.delivered, r.replaced = true, m.Replaced() != ""
	}
	if inBatch {
		if err := batches.Unmark(ctx, r.marker, r.receipt); err != nil {
			return err
		}
	}
	err := k.Release(ctx, r.receipt)
	r.released = err == nil
	return err
}

// consume takes the message's file, after checking it and its checksum file.
func (r *run) consume() {
	r.t.Helper()
	for _, name := range r.disk.names() {
		f := r.disk.files[name]
		if f == nil || isTemporary(name) || path.Ext(name) == ".md5" || string(f.data) == otherContent {
			continue
		}
		if string(f.data) != orderContent || path.Dir(name) != "out" {
			r.t.Fatalf("the consumer got %s with %q", name, f.data)
		}
		want := fmt.Sprintf("%x  %s\n", md5.Sum(f.data), path.Base(name))
		if sum := r.disk.files[name+".md5"]; r.port.Placement.Checksum != "" && (sum == nil || string(sum.data) != want) {
			r.t.Fatalf("%s has no correct checksum file: %q", name, r.disk.names())
		}
		delete(r.disk.files, name)
		delete(r.disk.files, name+".md5")
		r.copies++
	}
}

// leftovers are the files besides the other message. The lock of a name that several messages use,
// and the checksum file that was written under it, stay until the next message has that name.
func (r *run) leftovers() []string {
	locks := r.renameStyle == replaces && r.port.Placement.IfExists == files.ExistsRename
	return slices.DeleteFunc(r.disk.names(), func(name string) bool {
		f := r.disk.files[name]
		return name == "out/order.xml" && string(f.data) == otherContent ||
			locks && (name == "out/order.xml.md5" || len(f.data) == 0 && !strings.Contains(name, r.m.ID))
	})
}

// mayBeInDoubt reports whether a crash can hide the outcome without any cleanup job. That takes a
// rename in several steps: a crash between them leaves the file under its linking name.
func (r *run) mayBeInDoubt() bool {
	return slices.ContainsFunc(r.disk.names(), func(name string) bool { return strings.HasSuffix(name, ".linking.part") })
}

func forEachCase(t *testing.T, test func(*testing.T, stagingCase)) {
	t.Helper()
	for _, c := range stagingCases(t) {
		t.Run(c.name, func(t *testing.T) { test(t, c) })
	}
}

func TestStagedSendSurvivesTwoCrashesAtAnyCall(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: tries every pair of crashes")
	}
	forEachCase(t, func(t *testing.T, c stagingCase) {
		for _, eager := range []bool{true, false} {
			for first, more := 0, true; more; first++ {
				for second, again := 0, true; again; second++ {
					r := newRun(t, c)
					for i, n := range []int{first, second} {
						p := r.process().crashAfter(n)
						_ = r.own(p) // the ledger's record shows the outcome
						if eager {
							r.consume()
						}
						if crashed := p.calls >= n; i == 0 {
							more = crashed
						} else {
							again = crashed && more
						}
					}
					r.finish(fmt.Sprintf("crashes after calls %d and %d, eager consumer %v", first, second, eager))
				}
			}
		}
	})
}

// finish lets a last owner complete the delivery, and checks the result.
func (r *run) finish(when string) {
	r.t.Helper()
	if err := r.own(r.process()); err != nil {
		r.t.Fatalf("%s: %v", when, err)
	}
	r.consume()
	if r.inDoubt && r.mayBeInDoubt() && r.copies <= 1 {
		return
	}
	if r.copies != 1 || !r.released {
		r.t.Fatalf("%s: %d copies, in doubt %v, files %q", when, r.copies, r.inDoubt, r.disk.names())
	}
	if left := r.leftovers(); len(left) > 0 {
		r.t.Fatalf("%s: left %q", when, left)
	}
	overwrites := r.occupied && r.port.Placement.IfExists == files.ExistsReplace
	if kept := r.disk.files["out/order.xml"] != nil; r.replaced != overwrites || kept != (r.occupied && !overwrites) {
		r.t.Fatalf("%s: replaced reported %v, other message kept %v", when, r.replaced, kept)
	}
}

func TestCleanupAfterCrashIsNotMistakenForDelivery(t *testing.T) {
	forEachCase(t, func(t *testing.T, c stagingCase) {
		doubts := 0
		for n, more := 0, true; more; n++ {
			r := newRun(t, c)
			p := r.process().crashAfter(n)
			_ = r.own(p)
			more = p.calls >= n
			r.consume()
			r.disk.cleanUp()
			if err := r.own(r.process()); err != nil {
				t.Fatalf("crash after call %d: %v", n, err)
			}
			if r.consume(); r.copies > 1 || r.delivered && r.copies == 0 {
				t.Fatalf("crash after call %d: delivered %v with %d copies", n, r.delivered, r.copies)
			}
			if r.inDoubt {
				doubts++
			}
		}
		if doubts == 0 {
			t.Error("no cleanup left the message in doubt")
		}
	})
}

func TestInterruptedAbortIsNotMistakenForDelivery(t *testing.T) {
	forEachCase(t, func(t *testing.T, c stagingCase) {
		for published, more := 0, true; more; published++ {
			for aborted, again := 0, true; again; aborted++ {
				r := newRun(t, c)
				r.receipt = mustStage(t, r.process().open(t, c.port), r.m)
				p := r.process().crashAfter(published)
				_, _ = p.open(t, c.port).Publish(t.Context(), r.m, r.receipt, false)
				more = p.calls >= published
				r.consume()
				p = r.process().crashAfter(aborted)
				answer, err := p.open(t, c.port).Abort(t.Context(), r.receipt)
				again = p.calls >= aborted
				when := fmt.Sprintf("crashes after call %d of Publish and %d of Abort", published, aborted)
				if err == nil && (answer == sdk.Absent && r.copies > 0 || answer == sdk.Arrived && r.copies == 0) {
					t.Fatalf("%s: Abort answers %d with %d copies", when, answer, r.copies)
				}
				left := slices.DeleteFunc(r.leftovers(), func(name string) bool { return path.Ext(name) == ".md5" })
				if !again && (err != nil || len(left) > 0 || answer == sdk.Unknown && c.renameStyle != links) {
					t.Fatalf("%s: complete Abort answers %d, %v, and leaves %q", when, answer, err, left)
				}
				if err == nil && answer == sdk.Absent && c.occupied && r.disk.files["out/order.xml"] == nil {
					t.Fatalf("%s: the other message is gone", when)
				}
				if err := r.own(r.process()); err != nil {
					t.Fatalf("%s: %v", when, err)
				}
				if r.consume(); r.copies > 1 || r.delivered && r.copies == 0 || err == nil && answer == sdk.Absent && r.copies > 0 {
					t.Fatalf("%s: delivered %v with %d copies", when, r.delivered, r.copies)
				}
			}
		}
	})
}

// The old owner's rename of the staged file reaches the server at every possible point in its
// successor's work. The successor either publishes the same receipt, or aborts it and stages the
// message again.
func TestLateRenameDeliversNeitherAPartialFileNorASecondCopy(t *testing.T) {
	forEachCase(t, func(t *testing.T, c stagingCase) {
		if c.occupied || c.port.Placement.Checksum != "" {
			return // the rename is not the first step with an effect
		}
		for _, restage := range []bool{false, true} {
			for n, more := 1, true; more; n++ {
				r := newRun(t, c)
				r.attempted = n%2 == 0 // the old owner's own attempt may be a later one, too
				old := r.process()
				var late func() error
				old.intercept = func(call, _ string, do func() error) error {
					switch {
					case late != nil:
						return errCrashed
					case call == "rename" && r.receipt != "":
						late = do
						return errCrashed
					}
					return do()
				}
				_ = r.own(old)
				if restage {
					if got, err := r.process().open(t, c.port).Abort(t.Context(), r.receipt); got != sdk.Absent {
						t.Fatalf("abort: %d, %v", got, err)
					}
					r.receipt = ""
				}
				r.raceWith(late, n, &more)
			}
		}
	})
}

// raceWith runs the successor, and late before its call number n.
func (r *run) raceWith(late func() error, n int, happened *bool) {
	r.t.Helper()
	p := r.process()
	p.intercept = func(_, _ string, do func() error) error {
		if p.calls == n {
			if err := late(); err != nil && !errors.Is(err, fs.ErrNotExist) {
				r.t.Fatal(err)
			}
			r.consume()
		}
		return do()
	}
	err := r.own(p)
	*happened = p.calls >= n
	r.consume()
	if reported := r.inDoubt || err != nil; r.copies > 1 || r.copies == 0 && (!reported || !r.mayBeInDoubt()) {
		r.t.Fatalf("late rename before call %d: %d copies, error %v, files %q", n, r.copies, err, r.disk.names())
	}
}
