package exchange

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// testStep returns a step's results for some content.
type testStep func(content string) []*adapterpb.StepResult

// testSteps serves steps, whose properties are their index.
type testSteps struct {
	adapterpb.UnimplementedStepsServer
	steps []testStep
}

func (testSteps) OpenStep(context.Context, *adapterpb.StepConfig) (*adapterpb.StepState, error) {
	return &adapterpb.StepState{}, nil
}

func (s testSteps) Process(r *adapterpb.ProcessRequest, stream grpc.ServerStreamingServer[adapterpb.ProcessResponse]) error {
	response := &adapterpb.ProcessResponse{}
	for _, in := range r.GetInputs() {
		response.Results = append(response.Results, s.steps[r.GetId()[0]-'1'](string(in.GetParts()[0].GetInline()))...)
	}
	return stream.Send(response)
}

func chainOf(t *testing.T, steps ...testStep) *pipeline.Chain {
	runner := pipeline.NewRunner(pipeline.Config{
		PluginOf: func(string) (string, error) { return "test", nil },
		Launch: func(context.Context, string) (pipeline.Process, error) {
			return pipeline.InProcess(testSteps{steps: steps}), nil
		},
	})
	t.Cleanup(func() { runner.Close() })
	return runner.Chain("test", slices.Repeat([]pipeline.Step{{Name: "test"}}, len(steps)))
}

func resultWith(kind adapterpb.StepResult_Kind, content string) *adapterpb.StepResult {
	sum := sha256.Sum256([]byte(content))
	return &adapterpb.StepResult{Kind: kind, Content: &adapterpb.Part{Size: int64(len(content)), Sha256: sum[:], Content: &adapterpb.Part_Inline{Inline: []byte(content)}}}
}

func appending(suffix string) testStep {
	return func(content string) []*adapterpb.StepResult {
		r := resultWith(adapterpb.StepResult_PASSED, content+suffix)
		r.Context = map[string]string{"custom.type": suffix}
		return []*adapterpb.StepResult{r}
	}
}

// salting stands in for encryption: its output differs in every run.
func salting() testStep {
	var runs atomic.Int64
	return func(content string) []*adapterpb.StepResult {
		return appending(fmt.Sprint("~", runs.Add(1)))(content)
	}
}

func ending(kind adapterpb.StepResult_Kind, suffix, reason string) testStep {
	return func(content string) []*adapterpb.StepResult {
		if strings.HasSuffix(content, suffix) {
			return []*adapterpb.StepResult{{Kind: kind, Reason: reason}}
		}
		return []*adapterpb.StepResult{{Kind: adapterpb.StepResult_PASSED}}
	}
}

func rejecting(suffix string) testStep {
	return ending(adapterpb.StepResult_FAILED, suffix, "not an invoice")
}

func dropping(suffix string) testStep { return ending(adapterpb.StepResult_DROPPED, suffix, "a test") }

func splitting(separator string) testStep {
	return func(content string) (all []*adapterpb.StepResult) {
		for part := range strings.SplitSeq(content, separator) {
			all = append(all, resultWith(adapterpb.StepResult_PART, part))
		}
		return append(all, &adapterpb.StepResult{Kind: adapterpb.StepResult_SPLIT})
	}
}

// useSteps sets the steps for the next owner, and retains them as a deployment would.
func (w *world) useSteps(change func(*Location), steps ...testStep) {
	var chain Pipeline
	var id uint64
	if len(steps) > 0 {
		chain = chainOf(w.t, steps...)
		w.earlierSteps = append(w.earlierSteps, chain)
		id = uint64(len(w.earlierSteps))
	}
	w.location = func(l *Location) {
		if l.Steps, l.StepsID = chain, id; change != nil {
			change(l)
		}
	}
}

// want checks what a port got, in any order and without the salt.
func (w *world) want(when, port string, want ...string) {
	w.t.Helper()
	got := w.contents(port)
	for i := range got {
		got[i], _, _ = strings.Cut(got[i], "~")
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		w.t.Errorf("%s: port %s got %q, want %q (reason: %q)", when, port, got, want, w.reason("one"))
	}
}

func (w *world) wantSuspended(text string) {
	w.t.Helper()
	if w.fate("one") != pb.Fate_SUSPENDED || !strings.Contains(w.reason("one"), text) || w.left() != 1 {
		w.t.Fatalf("the item is %v (%q) with %d at the source, want it suspended for %q", w.fate("one"), w.reason("one"), w.left(), text)
	}
}

// resume resumes the item while it has no owner.
func (w *world) resume(port string) { w.commandWithoutRefresh(pb.OrderItems_RESUME, port, "one") }

// probeByContent makes the ports recognize a message only by its checksum, as file ports do.
func (w *world) probeByContent() {
	sums := map[string][]byte{}
	w.lose = func(port string, m *Message) error {
		sums[port+m.GetId()] = m.GetParts()[0].GetSha256()
		return nil
	}
	w.probe = func(port string, m *Message) adapterpb.Arrival {
		if sum, ok := sums[port+m.GetId()]; ok && bytes.Equal(sum, m.GetParts()[0].GetSha256()) {
			return adapterpb.Arrival_ARRIVAL_ARRIVED
		}
		return adapterpb.Arrival_ARRIVAL_ABSENT
	}
}

// atEveryCut runs a test once for each step at which its first owner can be cut off, with ports
// that stage and ports that probe. test reports whether the owner was cut off.
func atEveryCut(t *testing.T, content string, test func(w *world, cutAt int, when string) bool) {
	t.Helper()
	for _, stages := range []bool{false, true} {
		for cutAt, cut := 1, true; cut && !t.Failed(); cutAt++ {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				if w.probeByContent(); stages {
					w = newStagingWorld(t)
				}
				w.items["one"] = content
				when := fmt.Sprintf("cut at %d, staging %v", cutAt, stages)
				if cut = test(w, cutAt, when); !cut && cutAt < 4 {
					t.Errorf("%s: the owner finished too early for this to be a test", when)
				}
				if stages && w.folder.leftovers() > 0 {
					t.Errorf("%s: %d temporary files are left", when, w.folder.leftovers())
				}
			})
		}
	}
}

func TestChangingOutputIsDeliveredOnce(t *testing.T) {
	for name, c := range map[string]struct{ location, port, laterLocation, laterPort bool }{
		"location":               {location: true, laterLocation: true},
		"port":                   {port: true, laterPort: true},
		"location steps added":   {laterLocation: true},
		"location steps removed": {location: true},
		"port steps added":       {laterPort: true},
		"port steps removed":     {port: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			atEveryCut(t, "a", func(w *world, cutAt int, when string) bool {
				salt := salting()
				term := func(cutAt int, location, port bool) bool {
					var policy PortPolicy
					if w.useSteps(nil); location {
						w.useSteps(nil, salt)
					}
					if port {
						policy.Steps = chainOf(w.t, salt)
					}
					return w.term(cutAt, map[string]PortPolicy{"out": policy})
				}
				cut := term(cutAt, c.location, c.port)
				term(2+cutAt%3, c.laterLocation, c.laterPort)
				term(0, c.laterLocation, c.laterPort)
				w.want(when, "out", "a")
				return cut
			})
		})
	}
}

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

func refusingAt(port, content string) func(string, *Message) error {
	return func(to string, m *Message) error {
		if to == port && strings.HasPrefix(string(m.GetParts()[0].GetInline()), content) {
			return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "refused"}
		}
		return nil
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

func TestDroppedItemIsSettled(t *testing.T) {
	for _, atLeastOnce := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "one", "two", "three")
			w.useSteps(func(l *Location) { l.AtLeastOnce = atLeastOnce }, dropping("one"))
			w.term(0, map[string]PortPolicy{"out": {Steps: chainOf(t, dropping("two"))}})
			w.want("", "out", "three")
			if dropped := slices.DeleteFunc(w.kinds(), func(k string) bool { return k != "dropped" }); w.left() != 0 || len(dropped) != 2 {
				t.Errorf("%d items left; history: %v", w.left(), w.kinds())
			}
		})
	}
}

func TestFailedMessagesAreRoutedOnceWithTheirError(t *testing.T) {
	only := func(l *Location) { l.Ports, l.FailedTo, l.SkipBadParts = []string{"out"}, "errors", true }
	for name, c := range map[string]struct {
		location   func(*Location)
		steps      []testStep
		portSteps  []testStep
		out, error []string
		properties string
	}{
		"step":            {only, []testStep{appending("+bad"), rejecting("bad")}, nil, nil, []string{"a,bad"}, "|step 2 (test)||not an invoice"},
		"part":            {only, []testStep{splitting(","), rejecting("bad")}, nil, []string{"a"}, []string{"bad"}, "|step 2 (test)|part 2|not an invoice"},
		"port":            {only, []testStep{splitting(",")}, []testStep{rejecting("bad")}, []string{"a"}, []string{"bad"}, "out|step 1 (test)||not an invoice"},
		"port, not split": {only, nil, []testStep{rejecting("bad")}, nil, []string{"a,bad"}, "out|step 1 (test)||not an invoice"},
		"route": {
			func(l *Location) { only(l); l.Route = func(map[string]string) ([]string, error) { return nil, nil } },
			[]testStep{appending("+in")}, nil, nil, []string{"a,bad+in"}, "|||no route matches the message",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			atEveryCut(t, "a,bad", func(w *world, cutAt int, when string) bool {
				w.fail = func(port string, m *Message) error {
					p := m.GetContext()
					got := strings.Join([]string{p[itemcontext.ErrorPort], p[itemcontext.ErrorStep], p[itemcontext.ErrorPosition], p[itemcontext.ErrorReason]}, "|")
					if port == "errors" && got != c.properties {
						w.t.Errorf("%s: error properties %q, want %q", when, got, c.properties)
					}
					return nil
				}
				w.useSteps(c.location, c.steps...)
				out := PortPolicy{FailedTo: "errors", Backup: "backup"}
				if c.portSteps != nil {
					out.Steps = chainOf(w.t, c.portSteps...)
				}
				ports := map[string]PortPolicy{"out": out, "errors": {}, "backup": {}}
				cut := w.term(cutAt, ports)
				w.term(0, ports)
				w.want(when, "out", slices.Clone(c.out)...)
				w.want(when, "errors", slices.Clone(c.error)...)
				if w.want(when, "backup"); w.left() != 0 {
					w.t.Errorf("%s: the item is still at its source: %s", when, w.reason("one"))
				}
				return cut
			})
		})
	}
}

func TestFailureIsNotHiddenByPortThatHasTheMessageAnyway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.fail = refusingAt("out", "")
		w.term(0, map[string]PortPolicy{"out": {FailedTo: "archive"}, "archive": {}})
		w.wantSuspended("refused")
	})
}

func TestWaitingMessageGetsThePortsNewSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		closed := func(time.Time) (string, time.Time) { return "stopped", time.Time{} }
		e, s := w.owner(map[string]PortPolicy{"out": {Steps: chainOf(t, appending("+old key")), Shut: closed}})
		defer e.Close()
		s.list()
		waitIdle()
		e.SetPorts(map[string]PortPolicy{"out": {Steps: chainOf(t, appending("+new key"))}})
		waitIdle()
		w.want("", "out", "one+new key")
	})
}

func TestUnavailableStepsAreRetriedInPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, runs := newWorld(t, "one"), 0
		w.useSteps(nil, func(content string) []*adapterpb.StepResult {
			if runs++; runs < 10 {
				return []*adapterpb.StepResult{{Kind: adapterpb.StepResult_RETRY, Reason: "no disk space"}}
			}
			return appending("")(content)
		})
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.Handle(s, offerOf("one", 3))
		time.Sleep(time.Hour)
		if w.want("", "out", "one"); w.settles != 1 {
			t.Errorf("the broker got %d verdicts, want only the acknowledgment", w.settles)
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

func TestCrashDuringPortStepsLeavesNoDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
		e, s := w.owner(map[string]PortPolicy{"out": {Steps: chainOf(t, ending(adapterpb.StepResult_RETRY, "", "the key has expired"))}})
		s.list()
		waitIdle()
		e.Close()
		w.term(0, map[string]PortPolicy{"out": {Steps: chainOf(t, salting()), SuspendInDoubt: true}})
		w.want("", "out", "one")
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

func TestDrainedAtLeastOnceMessageKeepsItsError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, failedAt := newWorld(t, "one"), ""
		w.location = func(l *Location) { l.AtLeastOnce, l.Ports = true, []string{"archive", "out"} }
		w.fail = refusingAt("out", "")
		closed := func(time.Time) (string, time.Time) { return "stopped", time.Time{} }
		ports := map[string]PortPolicy{"out": {FailedTo: "errors"}, "archive": {}, "errors": {Shut: closed}}
		e, s := w.owner(ports)
		s.list()
		waitIdle()
		e.Drain(t.Context())
		e.Close()
		ports["errors"] = PortPolicy{}
		w.fail = func(_ string, m *Message) error { failedAt += m.GetContext()[itemcontext.ErrorPort]; return nil }
		w.term(0, ports)
		if w.want("", "errors", "one"); failedAt != "out" {
			t.Errorf("the message names %q as the port that failed, want out", failedAt)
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
