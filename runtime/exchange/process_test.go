package exchange

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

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
