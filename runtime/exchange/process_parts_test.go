package exchange

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestPartsAreDeliveredOnce(t *testing.T) {
	t.Parallel()
	atEveryCut(t, "a,b,skip,c", func(w *world, cutAt int, when string) bool {
		w.useSteps(nil, splitting(","), dropping("skip"), salting())
		ports := map[string]PortPolicy{"out": {}, "copy": {Steps: chainOf(w.t, salting())}}
		cut := w.term(cutAt, ports)
		if len(w.arrivals("out"))+len(w.arrivals("copy")) < 6 && w.left() == 0 {
			w.t.Errorf("%s: the item left its source before all parts were delivered", when)
		}
		w.term(3+cutAt%5, ports)
		w.term(0, ports)
		w.want(when, "out", "a", "b", "c")
		w.want(when, "copy", "a", "b", "c")
		if w.left() != 0 {
			w.t.Errorf("%s: the item is still at its source", when)
		}
		return cut
	})
}

func TestDeploymentCannotChangeHowPartlySentItemIsSplit(t *testing.T) {
	pieces := map[string][]string{"": {"a,b;c"}, ",": {"a", "b;c"}, ";": {"a,b", "c"}}
	for _, change := range [][2]string{{",", ";"}, {",", ""}, {"", ","}} {
		t.Run(fmt.Sprint(change), func(t *testing.T) {
			t.Parallel()
			atEveryCut(t, "a,b;c", func(w *world, cutAt int, when string) bool {
				term := func(cutAt int, separator string) bool {
					if w.useSteps(nil); separator != "" {
						w.useSteps(nil, splitting(separator))
					}
					return w.term(cutAt, map[string]PortPolicy{"out": {}})
				}
				cut := term(cutAt, change[0])
				begun := len(w.arrivals("out")) > 0
				term(0, change[1])
				if got := slices.Sorted(slices.Values(w.contents("out"))); begun || !slices.Equal(got, pieces[change[1]]) {
					w.want(when, "out", slices.Clone(pieces[change[0]])...)
				} else if w.folder != nil { // staging whose receipt was never committed leaves hidden files
					clear(w.folder.staged)
					clear(w.folder.markers)
				}
				return cut
			})
		})
	}
}

func TestPartlySentItemIsSuspendedIfItsPartsCannotBeReproduced(t *testing.T) {
	for reason, later := range map[string]func(*world, *string){
		"its steps now produce different parts":        func(_ *world, separator *string) { *separator = ";" },
		"no retained deployment has the earlier steps": func(w *world, _ *string) { w.useSteps(nil, splitting(";")); w.earlierSteps[0] = nil },
	} {
		synctest.Test(t, func(t *testing.T) {
			w, ports, separator := newWorld(t), map[string]PortPolicy{"out": {}}, ","
			w.items["one"], w.fail = "a,b;c", refusingAt("out", "b")
			w.useSteps(nil, func(content string) []*adapterpb.StepResult { return splitting(separator)(content) })
			w.term(0, ports)
			later(w, &separator)
			w.fail = nil
			w.resume("")
			w.term(0, ports)
			w.wantSuspended("1 of the item's 2 parts are finished")
			w.wantSuspended(reason)
			w.want(reason, "out", "a")
		})
	}
}

func TestBadPartFailsWholeItem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.items["one"] = "a,b,bad"
		w.useSteps(nil, splitting(","), rejecting("bad"))
		w.term(0, map[string]PortPolicy{"out": {}})
		w.wantSuspended("step 2 (test): part 3: not an invoice")
		w.want("after the failure", "out")
	})
}

func TestResumeRetriesOnlyFailedParts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ports := newWorld(t), map[string]PortPolicy{"out": {}, "copy": {}, "other": {}}
		w.items["one"], w.fail = "a,bad,c,d", refusingAt("copy", "c")
		skip := func(l *Location) { l.SkipBadParts, l.Ports = true, []string{"out", "copy"} }
		w.useSteps(skip, splitting(","), rejecting("bad"))
		for range 2 { // a takeover resumes nothing
			w.term(0, ports)
			w.wantSuspended(`2 of 4 parts failed, and 2 are finished: part 2: step 2 (test): part 2: not an invoice; part 3: send port "copy": refused`)
		}
		w.useSteps(skip, splitting(",")) // the same parts, so the new steps apply
		w.resume("")
		w.term(0, ports)
		w.wantSuspended("1 of 4 parts failed")
		w.resume("other")
		w.term(0, ports)
		w.want("finally", "out", "a", "bad", "c", "d")
		w.want("finally", "copy", "a", "bad", "d")
		w.want("finally", "other", "c")
		if w.left() != 0 {
			t.Error("the item is still at its source")
		}
	})
}

func TestOrderedPartsStopAtFailureWithHold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ports := newWorld(t), map[string]PortPolicy{"out": {}}
		w.items["one"], w.fail, w.latency = "e,d,c,b,a", refusingAt("out", "c"), time.Millisecond
		w.useSteps(func(l *Location) { l.Ordered, l.Hold = true, true }, splitting(","))
		w.term(0, ports)
		w.wantSuspended("1 of 5 parts failed, and 2 are finished (2 were not tried)")
		w.fail = nil
		w.resume("")
		w.term(0, ports)
		if got := strings.Join(w.contents("out"), ""); got != "edcba" {
			t.Errorf("order: %s", got)
		}
	})
}

func TestPartsStayInOrderThroughRetriesAndFailovers(t *testing.T) {
	t.Parallel()
	atEveryCut(t, "e,d,c,b,a", func(w *world, cutAt int, when string) bool {
		ports := map[string]PortPolicy{"out": retrying(3)}
		var failed atomic.Bool
		w.fail = func(_ string, m *Message) error {
			if string(m.GetParts()[0].GetInline()) == "d" && !failed.Swap(true) {
				return &AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: "try again"}
			}
			return nil
		}
		w.useSteps(func(l *Location) { l.OrdersParts = true }, splitting(","))
		cut := w.term(cutAt, ports)
		w.term(0, ports)
		if got := strings.Join(w.contents("out"), ""); got != "edcba" {
			w.t.Errorf("%s: order: %s", when, got)
		}
		return cut
	})
}

func TestManyPartsNeedFewSmallCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const n = 3000
		w, open := newWorld(t), 0
		w.items["one"], w.latency = strings.Repeat("x,", n-1)+"x", time.Millisecond
		w.fail = func(string, *Message) error {
			if w.sends["out"]%100 == 0 {
				open = max(open, len(w.machine.State().GetLocations()["in"].GetFates()["one"].GetParts().GetOpen()))
			}
			return nil
		}
		w.useSteps(nil, splitting(","))
		w.term(0, map[string]PortPolicy{"out": {}})
		if ids := slices.Compact(slices.Sorted(slices.Values(w.arrivals("out")))); len(ids) != n || w.sends["out"] != n {
			t.Errorf("%d sends of %d messages, want %d", w.sends["out"], len(ids), n)
		}
		if w.batches > n/10 || open > delivery.PartWindow {
			t.Errorf("%d commits with up to %d open parts", w.batches, open)
		}
	})
}

func TestOperatorSuspendsAndDiscardsSplitItem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.items["one"] = "a,b"
		w.fail = func(_ string, m *Message) error {
			if string(m.GetParts()[0].GetInline()) == "b" {
				return errBroken
			}
			return nil
		}
		w.useSteps(nil, splitting(","))
		e, s := w.owner(map[string]PortPolicy{"out": retrying(100)})
		defer e.Close()
		s.list()
		waitIdle()
		if err := e.Suspend(t.Context(), "in", "one", "by an operator"); err != nil {
			t.Fatal(err)
		}
		w.wantSuspended("by an operator")
		w.command(e, pb.OrderItems_DISCARD, "", "one")
		s.list()
		waitIdle()
		if w.want("", "out", "a"); w.left() != 0 {
			t.Error("the item is still at its source")
		}
	})
}

// The owner is lost while parts wait for their port, and the operator redirects the item before
// the next owner has picked it up.
func TestRedirectAppliesToPartsThatWereInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.items["one"] = "a,b"
		w.useSteps(nil, splitting(","))
		closed := func(time.Time) (string, time.Time) { return "stopped", time.Time{} }
		e, s := w.owner(map[string]PortPolicy{"out": {Shut: closed}})
		s.list()
		waitIdle()
		e.Close()
		e, s = w.owner(map[string]PortPolicy{"out": {}, "other": {}})
		defer e.Close()
		if err := e.Suspend(t.Context(), "in", "one", "by an operator"); err != nil {
			t.Fatal(err)
		}
		w.command(e, pb.OrderItems_RESUME, "other", "one")
		s.list()
		waitIdle()
		w.want("", "out")
		w.want("", "other", "a", "b")
	})
}

func TestKeptItemIsNotRemovedUntilItsPartsReachTheNewPort(t *testing.T) {
	atEveryCut(t, "a,b,c", func(w *world, cutAt int, when string) bool {
		w.kept = true
		w.useSteps(nil, splitting(","))
		ports := map[string]PortPolicy{"out": {Destination: firstDestination}}
		cut := w.term(cutAt, ports)
		w.term(0, ports)
		w.kept, ports["real"] = false, PortPolicy{Destination: ledger.Destination{ID: 3, FirstOf: []string{"real"}}}
		w.term(0, ports)
		w.wantSuspended("delivered to out under an earlier deployment, but not to real")
		for _, fail := range []func(string, *Message) error{refusingAt("real", "b"), nil} {
			w.fail = fail
			w.resume("")
			w.term(0, ports)
		}
		w.want(when, "out", "a", "b", "c")
		if w.want(when, "real", "a", "b", "c"); w.left() != 0 {
			w.t.Errorf("%s: the item is still at its source: %s", when, w.reason("one"))
		}
		return cut
	})
}

func TestKeptItemCatchesUpOnlyThePartsThatAreRoutedToTheNewPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, first := newWorld(t), "out"
		w.items["one"], w.kept = "a,b,c", true
		w.useSteps(func(l *Location) {
			l.Route = func(p map[string]string) ([]string, error) {
				if p[itemcontext.Part] == "1" {
					return []string{first}, nil
				}
				return []string{"out"}, nil
			}
		}, splitting(","))
		ports := map[string]PortPolicy{"out": {Destination: firstDestination}, "real": {Destination: ledger.Destination{ID: 3, FirstOf: []string{"real"}}}}
		w.term(0, ports)
		w.kept, first = false, "real"
		w.term(0, ports)
		w.wantSuspended("but not to real")
		w.resume("")
		w.term(0, ports)
		w.want("", "out", "a", "b", "c")
		if w.want("", "real", "a"); w.left() != 0 {
			t.Errorf("the item is still at its source: %s", w.reason("one"))
		}
	})
}

func TestSplitItemIsInDoubtOnlyIfAPartIs(t *testing.T) {
	const files = 100 // enough for some to be parked
	refused := Unreachable("connection refused")
	for name, c := range map[string]struct {
		failing string // the prefix of the parts that fail at the second port
		err     error
		doubt   bool
	}{
		"another port has the parts": {"", refused, false},
		"some parts are finished":    {"0", refused, false},
		"a part got no answer":       {"0", errFrozen, true},
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				w := newWorld(t)
				w.putMany("a,", files)
				w.useSteps(nil, splitting(","))
				w.fail = func(port string, m *Message) error {
					if port == "second" && strings.HasPrefix(string(m.GetParts()[0].GetInline()), c.failing) {
						return c.err
					}
					return nil
				}
				for _, owner := range []string{"first owner", "next owner"} {
					e, s := w.owner(map[string]PortPolicy{"first": {}, "second": defaultRetry})
					s.listEvery(time.Second, 20)
					e.Drain(t.Context())
					if ls, _ := e.States(); (ls[0].InDoubt > 0) != c.doubt {
						t.Errorf("%s: %d items are in doubt, want doubt = %v", owner, ls[0].InDoubt, c.doubt)
					}
					s.end()
					e.Close()
				}
			})
		})
	}
}
