package exchange

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// dropFolder is a destination that stages, and whose consumer takes every message immediately.
type dropFolder struct {
	w       *world
	staged  map[string]string // content by receipt
	markers map[string]bool   // by receipt
	serial  int
	fail    func(Request) error
	around  func(Request, string) (Reply, error) // replaces apply
}

func newStagingWorld(t *testing.T, items ...string) *world {
	w := newWorld(t, items...)
	w.folder = &dropFolder{w: w, staged: map[string]string{}, markers: map[string]bool{}}
	w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
	return w
}

func (f *dropFolder) call(ctx context.Context, r Request) (Reply, error) {
	content := ""
	if r.Growth != nil {
		state, err := r.Growth.Await(ctx, 1<<40)
		if err != nil || state.Broken != nil {
			return Reply{}, Unreachable("the content broke off")
		}
		content = string(state.SHA256)
	} else if r.Op == OpStage {
		content = string(r.Message.GetParts()[0].GetInline())
	}
	f.w.mu.Lock()
	defer f.w.mu.Unlock()
	if err := errors.Join(ctx.Err(), f.w.step()); err != nil || ctx.Err() != nil {
		return Reply{}, ErrInterrupted
	}
	if f.fail != nil {
		if err := f.fail(r); err != nil {
			return Reply{}, err
		}
	}
	apply := f.apply
	if f.around != nil {
		apply = f.around
	}
	reply, err := apply(r, content)
	if f.w.step() != nil { // the answer is lost
		return Reply{}, ErrInterrupted
	}
	return reply, err
}

func (f *dropFolder) apply(r Request, content string) (Reply, error) {
	staged, isStaged := f.staged[r.Receipt]
	marked := f.markers[r.Receipt]
	delete(f.staged, r.Receipt)
	if r.Op != OpPublish {
		delete(f.markers, r.Receipt)
	}
	switch {
	case r.Op == OpStage:
		prefix := r.Port + "/" + r.Message.GetId()
		for receipt := range f.markers {
			if r.Message.GetAttempted() && strings.HasPrefix(receipt, prefix) {
				delete(f.staged, receipt)
				delete(f.markers, receipt)
			}
		}
		f.serial++
		receipt := fmt.Sprint(prefix, "/", f.serial)
		f.staged[receipt], f.markers[receipt] = content, true
		return Reply{Receipt: receipt}, nil
	case r.Op == OpAbort && isStaged:
		return Reply{Arrival: adapterpb.Arrival_ARRIVAL_ABSENT}, nil
	case r.Op == OpPublish && isStaged:
		f.w.arrived[r.Port] = append(f.w.arrived[r.Port], r.Message.GetId())
		f.w.content[r.Message.GetId()] = staged
		return Reply{Arrival: adapterpb.Arrival_ARRIVAL_ARRIVED}, nil
	case r.Op == OpPublish && !r.Repeated:
		delete(f.markers, r.Receipt)
		return Reply{}, &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "the staged file was taken away"}
	case marked:
		return Reply{Arrival: adapterpb.Arrival_ARRIVAL_ARRIVED, Inferred: true}, nil
	}
	return Reply{Arrival: adapterpb.Arrival_ARRIVAL_UNKNOWN}, nil
}

func (f *dropFolder) leftovers() int { return len(f.staged) + len(f.markers) }

// term runs one owner, cuts it off at step cutAt unless that is 0, and reports whether it was
// cut off.
func (w *world) term(cutAt int, ports map[string]PortPolicy) (cut bool) {
	w.steps, w.cutAt = 0, cutAt
	e, s := w.owner(ports)
	s.list()
	time.Sleep(4 * time.Second)
	synctest.Wait()
	s.end()
	e.Close()
	return w.steps >= cutAt
}

func (w *world) events(kind string) (n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.machine.State().GetItemEvents() {
		if e.GetKind() == kind {
			n++
		}
	}
	return n
}

func (w *world) progress(key, port string) pb.Progress_State {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.machine.State().GetLocations()["in"].GetFates()[key].ProgressAt(port).GetState()
}

func TestStagedMessagesArriveOnceAcrossTwoFailovers(t *testing.T) {
	ports := map[string]PortPolicy{"a": {SuspendInDoubt: true}, "b": {}}
	for name, change := range map[string]func(*world){
		"small":    func(*world) {},
		"streamed": func(w *world) { w.reading = time.Second },
		"kept":     func(w *world) { w.kept = true },
	} {
		t.Run(name, func(t *testing.T) {
			inferred := 0
			for first, cut := 1, true; cut; first++ {
				for second := range 9 {
					synctest.Test(t, func(t *testing.T) {
						w := newStagingWorld(t, "one")
						change(w)
						cut = w.term(first, ports)
						w.term(second, ports)
						w.term(0, ports)
						a, b := w.contents("a"), w.contents("b")
						if want := []string{"one"}; !slices.Equal(a, want) || !slices.Equal(b, want) || w.left() > 0 && !w.kept {
							t.Errorf("cut at %d and %d: arrived %v and %v, %d items left: %s", first, second, a, b, w.left(), w.reason("one"))
						}
						if w.folder.leftovers() > 0 || w.events("possible-duplicate") > 0 {
							t.Errorf("cut at %d and %d: %d temporary files, %d possible duplicates", first, second, w.folder.leftovers(), w.events("possible-duplicate"))
						}
						inferred += w.events("delivery-inferred")
					})
				}
			}
			if inferred == 0 {
				t.Error("no owner was cut off between publishing and its commit")
			}
		})
	}
}

// A cleanup job removes the temporary files between two owners.
func TestCleanupJobCausesNoLossOrSilentDuplicate(t *testing.T) {
	for _, suspend := range []bool{false, true} {
		ports := map[string]PortPolicy{"out": {SuspendInDoubt: suspend}}
		for at, cut := 1, true; cut; at++ {
			synctest.Test(t, func(t *testing.T) {
				w := newStagingWorld(t, "one")
				cut = w.term(at, ports)
				clear(w.folder.staged)
				clear(w.folder.markers)
				w.term(0, ports)
				n, suspended := len(w.arrivals("out")), w.fate("one") == pb.Fate_SUSPENDED
				switch {
				case n == 0 && (!suspended || w.left() == 0):
					t.Errorf("cut at %d: the message is lost", at)
				case n > 1 && (suspend || w.events("possible-duplicate") != 1):
					t.Errorf("cut at %d: %d arrivals, %d reported", at, n, w.events("possible-duplicate"))
				}
			})
		}
	}
}

func TestRemovedStagedFileIsNotResent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newStagingWorld(t, "one")
		w.folder.fail = func(r Request) error { delete(w.folder.staged, r.Receipt); return nil }
		w.term(0, map[string]PortPolicy{"out": retrying(3)})
		if w.fate("one") != pb.Fate_SUSPENDED || w.folder.serial != 1 || w.progress("one", "out") != pb.Progress_NONE {
			t.Errorf("fate %v, progress %v after %d uploads; want one, and a suspension in doubt", w.fate("one"), w.progress("one", "out"), w.folder.serial)
		}
	})
}

func TestUnpublishableMessageIsAbortedBeforeBackup(t *testing.T) {
	ports := map[string]PortPolicy{"main": {Backup: "spare"}, "spare": {}}
	for at, cut := 1, true; cut; at++ {
		synctest.Test(t, func(t *testing.T) {
			w := newStagingWorld(t, "one")
			w.location = func(l *Location) { l.Ports = []string{"main"} }
			w.folder.fail = func(r Request) error {
				if r.Op == OpPublish && r.Port == "main" {
					return errBusy
				}
				return nil
			}
			cut = w.term(at, ports)
			w.term(0, ports)
			if len(w.arrivals("spare")) != 1 || w.left() != 0 || w.folder.leftovers() != 0 {
				t.Errorf("cut at %d: %d arrivals, %d items left, %d temporary files", at, len(w.arrivals("spare")), w.left(), w.folder.leftovers())
			}
		})
	}
}

func TestResumeStartsAtPrimaryPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newStagingWorld(t, "one")
		w.location = func(l *Location) { l.Ports = []string{"main"} }
		w.folder.fail = func(Request) error { return errBusy }
		ports := map[string]PortPolicy{"main": {Backup: "spare"}, "spare": {Backup: "last"}, "last": {}}
		w.term(0, ports)
		w.folder.fail = nil
		w.commandWithoutRefresh(pb.OrderItems_RESUME, "", "one")
		w.term(0, ports)
		if len(w.arrivals("main")) != 1 || len(w.arrived) != 1 || w.events("possible-duplicate") != 0 {
			t.Errorf("arrived %v with %d possible duplicates; want one message at main", w.arrived, w.events("possible-duplicate"))
		}
	})
}

func TestMessagesGoToBackupAfterLongOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one", "three")
		w.location = func(l *Location) { l.Ports = []string{"main"} }
		down := true
		w.fail = func(port string, _ *Message) error {
			if port == "main" && down {
				return Unreachable("no route to host")
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"main": {Backup: "spare", BackupAfter: time.Minute}, "spare": {}})
		defer e.Close()
		s.list()
		time.Sleep(59 * time.Second)
		if got := w.arrivals("spare"); len(got) > 0 {
			t.Errorf("the backup got %v too early", got)
		}
		time.Sleep(2 * time.Second)
		waitIdle()
		w.arrivedOnce("after the outage", "spare")
		time.Sleep(time.Minute)
		w.mu.Lock()
		down, w.items["four"] = false, "content of four"
		w.mu.Unlock()
		s.list()
		waitIdle()
		if got := w.contents("main"); !slices.Equal(got, []string{"four"}) {
			t.Errorf("the primary port got %v after it was back", got)
		}
	})
}

func TestDrainLeavesUnsentMessagesWithoutDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one", "three")
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
		w.fail = func(string, *Message) error { return Unreachable("down") }
		ports := map[string]PortPolicy{"out": {SuspendInDoubt: true}}
		e, s := w.owner(ports)
		s.list()
		time.Sleep(time.Minute)
		e.Drain(t.Context())
		s.end()
		e.Close()
		w.fail = nil
		w.term(0, ports)
		w.arrivedOnce("after the drain", "out")
	})
}

func TestAtLeastOnceDrainDoesNotRepeatPartialDelivery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one", "three")
		w.location = func(l *Location) { l.AtLeastOnce, l.Ports = true, []string{"out", "slow"} }
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
		w.fail = func(port string, _ *Message) error {
			if port == "slow" {
				return Unreachable("down")
			}
			return nil
		}
		ports := map[string]PortPolicy{"out": {}, "slow": {SuspendInDoubt: true}}
		e, s := w.owner(ports)
		s.list()
		time.Sleep(time.Minute)
		e.Drain(t.Context())
		s.end()
		e.Close()
		w.fail = nil
		w.term(0, ports)
		w.arrivedOnce("after the drain", "out", "slow")
	})
}

func TestAtLeastOnceMessageThatWaitsAtADrainHasOneHistory(t *testing.T) {
	stopped := func(time.Time) (string, time.Time) { return "stopped", time.Time{} }
	for name, out := range map[string]PortPolicy{"stopped": {Shut: stopped}, "down": {}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.location = func(l *Location) { l.AtLeastOnce = true }
				w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
				w.fail = func(string, *Message) error { return Unreachable("down") }
				e, s := w.owner(map[string]PortPolicy{"out": out})
				s.list()
				waitIdle()
				e.Drain(t.Context())
				s.end()
				e.Close()
				w.fail = nil
				w.term(0, map[string]PortPolicy{"out": {}})
				w.wantAt("out", 1, 0)
				if n := len(w.histories()); n != 1 {
					t.Errorf("the item became %d messages", n)
				}
			})
		})
	}
}

func TestEveryResendInDoubtIsReportedOnce(t *testing.T) {
	for name, atLeastOnce := range map[string]bool{"exactly once": false, "at least once": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.location = func(l *Location) { l.Quiet, l.AtLeastOnce = true, atLeastOnce }
				w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
				results := []error{errBroken, Unreachable("down"), Unreachable("down"), errBroken, nil}
				w.fail = func(string, *Message) (err error) {
					err, results = results[0], results[1:]
					return err
				}
				e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
				defer e.Close()
				s.list()
				time.Sleep(time.Minute)
				_, ports := e.States()
				if n := w.events("possible-duplicate"); n != 2 || ports[0].PossibleDuplicates != 2 || len(w.kinds()) != 2 {
					t.Errorf("%d events, count %d, history %v; want 2 each", n, ports[0].PossibleDuplicates, w.kinds())
				}
			})
		})
	}
}

func TestOperatorSuspendsMessageInFlight(t *testing.T) {
	for name, failure := range map[string]error{"the port is down": Unreachable("down"), "it waits for a retry": errBusy} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newStagingWorld(t, "one")
				w.location = func(l *Location) { l.Ports = []string{"out"} }
				w.folder.fail = func(r Request) error {
					if r.Op == OpPublish && r.Port == "out" {
						return failure
					}
					return nil
				}
				e, s := w.owner(map[string]PortPolicy{"out": {Attempts: 3, Interval: time.Hour, Backup: "other"}, "other": {}})
				defer e.Close()
				s.list()
				time.Sleep(time.Minute)
				if err := e.Suspend(t.Context(), "in", "one", "by an operator"); err != nil || w.reason("one") != "by an operator" || w.folder.leftovers() > 0 {
					t.Fatalf("Suspend: %v; reason %q, %d temporary files", err, w.reason("one"), w.folder.leftovers())
				}
				w.command(e, pb.OrderItems_RESUME, "other", "one")
				waitIdle()
				if len(w.arrivals("other")) != 1 || w.left() != 0 || w.events("possible-duplicate") != 0 {
					t.Errorf("arrived %v, %d items left, %d possible duplicates", w.arrived, w.left(), w.events("possible-duplicate"))
				}
				if err := e.Suspend(t.Context(), "in", "one", "again"); err == nil {
					t.Error("a delivered message was suspended")
				}
			})
		})
	}
}

func TestAtLeastOnceSendsUnremovedItemOnlyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "mail/1", "mail/2")
		w.mail = true
		w.location = func(l *Location) {
			l.AtLeastOnce = true
			l.Steps, l.StepsID = chainOf(t, rejecting("2")), 1
		}
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		for range 3 {
			s.list()
			waitIdle()
		}
		if got := w.contents("out"); len(got) != 1 || w.reason("mail/2") != "step 1 (test): not an invoice" {
			t.Errorf("arrived %v; the other part: %q", got, w.reason("mail/2"))
		}
	})
}

func TestStepsRunBeforeRoutingAndEachSend(t *testing.T) {
	for _, reading := range []time.Duration{0, time.Second} {
		synctest.Test(t, func(t *testing.T) {
			w := newStagingWorld(t, "one")
			w.reading = reading
			w.location = func(l *Location) {
				l.Steps, l.StepsID = chainOf(t, appending("+in")), 1
				l.Route = func(p map[string]string) ([]string, error) { return []string{p["custom.type"]}, nil }
			}
			w.term(0, map[string]PortPolicy{"+in": {Steps: chainOf(t, appending("+out"))}})
			if got := w.contents("+in"); !slices.Equal(got, []string{"one+in+out"}) {
				t.Errorf("arrived %v", got)
			}
		})
	}
}

func TestStreamedItemHasSameFateAsSmallItem(t *testing.T) {
	for _, reading := range []time.Duration{0, time.Second} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "one")
			w.kept, w.reading = true, reading
			w.term(0, map[string]PortPolicy{"out": {}})
			want := items.ContentHash([]*adapterpb.Part{{Sha256: []byte("content of one")}})
			if f := w.machine.State().GetLocations()["in"].GetFates()["one"]; f.GetContent() != want || reading > 0 && w.followed == 0 {
				t.Errorf("content hash %x, want %x; %d streamed sends", f.GetContent(), want, w.followed)
			}
		})
	}
}

// The name is taken at the first destination, and an operator points the port at another server.
func TestStagedMessageFollowsPortToNewDestination(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newStagingWorld(t, "one")
		w.folder.fail = func(r Request) error {
			if r.Op == OpPublish {
				return &AdapterError{Kind: adapterpb.Error_BUSY, Text: "the name is taken"}
			}
			return nil
		}
		policy := PortPolicy{SuspendInDoubt: true, Destination: ledger.Destination{ID: 1}}
		e, s := w.owner(map[string]PortPolicy{"out": policy})
		defer e.Close()
		s.list()
		waitIdle()
		w.mu.Lock()
		w.folder = &dropFolder{w: w, staged: map[string]string{}, markers: map[string]bool{}}
		w.mu.Unlock()
		policy.Destination.ID = 2
		e.sendPorts.Update(map[string]PortPolicy{"out": policy})
		time.Sleep(time.Minute)
		if len(w.arrivals("out")) != 1 || w.left() != 0 {
			t.Errorf("%d arrivals, %d items left: %s", len(w.arrivals("out")), w.left(), w.reason("one"))
		}
	})
}
