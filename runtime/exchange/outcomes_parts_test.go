package exchange

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// crashAndFinish cuts one owner off and lets the next finish. It reports whether the cut came in time.
func (w *world) crashAndFinish(cutAt int, ports portPolicies) bool {
	cut := w.term(cutAt, ports)
	if cut { // a node that crashes records no tally of the parts
		w.happened = slices.DeleteFunc(w.happened, func(e Event) bool { return e.Key == "one" && e.Kind == tracking.Finished })
	}
	w.term(0, ports)
	return cut
}

// provenOutcome returns the outcome of a split item as a view shows it, with the help of the journal.
func (w *world) provenOutcome(key string) string {
	var record tracking.Record
	for id, steps := range w.histories() {
		if steps[0].Key == key && outcome.Of(steps, nil).IsSplit() {
			record = tracking.Record{Message: id, Steps: steps}
		}
	}
	if outcome.NeedsProof(record.Steps) {
		var proof outcome.Proof
		for _, rows := range w.rows.byMessage {
			for _, row := range slices.Backward(rows) {
				if row.GetPartOf() == record.Message {
					proof.AddPart(&journalpb.Record{Kind: &journalpb.Record_Delivery{Delivery: row}})
				}
			}
		}
		proof.Complete(&record)
	}
	known := outcome.Of(record.Steps, nil)
	return known.Summary(known.Ports(true))
}

func TestDeliveredPartsDoNotCountAsFilteredOutAfterACrash(t *testing.T) {
	t.Parallel()
	atEveryCut(t, "a", func(w *world, cutAt int, when string) bool {
		w.useSteps(nil, splitting(","))
		cut := w.crashAndFinish(cutAt, portPolicies{"out": {}})
		w.want(when, "out", "a")
		for _, line := range w.outcomes() {
			if strings.Contains(line, apitypes.OutcomeFilteredOut) {
				w.t.Errorf("%s: got the outcome %q", when, line)
			}
		}
		return cut
	})
}

func TestCrashDoesNotChangeTheOutcomeOfASplitMessage(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		routes []string
		ports  func(*world) portPolicies
		want   string
	}{
		"every part arrives": {
			[]string{"out"},
			func(*world) portPolicies { return portPolicies{"out": {}} },
			apitypes.OutcomeDelivered,
		},
		"a part goes to failed_to": {
			[]string{"out"},
			func(w *world) portPolicies {
				return portPolicies{"out": {Steps: chainOf(w.t, rejecting("y")), FailedTo: "other"}, "other": {}}
			},
			apitypes.OutcomePartlyDelivered,
		},
		"a part goes to the backup": {
			[]string{"out"},
			func(w *world) portPolicies {
				w.fail = refusingAt("out", "y")
				if w.folder != nil {
					w.folder.fail = func(r Request) error {
						if r.Op != OpStage {
							return nil
						}
						return w.fail("out", r.Message)
					}
				}
				return portPolicies{"out": {Backup: "other"}, "other": {}}
			},
			apitypes.OutcomePartlyDelivered,
		},
		"one port filters a part": {
			[]string{"out", "other"},
			func(w *world) portPolicies {
				return portPolicies{"out": {Steps: chainOf(w.t, dropping("y"))}, "other": {}}
			},
			apitypes.OutcomePartlyDelivered,
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, atLeastOnce := range []bool{false, true} {
				atEveryCut(t, "x,y", func(w *world, cutAt int, when string) bool {
					w.useSteps(func(l *Location) { l.Ports, l.AtLeastOnce = test.routes, atLeastOnce }, splitting(","))
					cut := w.crashAndFinish(cutAt, test.ports(w))
					if got := w.provenOutcome("one"); got != test.want {
						w.t.Errorf("%s, at least once %t: got %q, want %q", when, atLeastOnce, got, test.want)
					}
					return cut
				})
			}
		})
	}
}

// redirect is an operator's resume to a port, with the rows that every node derives from it.
func (w *world) redirect(key, port string) {
	fate := func() *pb.Fate { return w.machine.State().GetLocations()["in"].GetFates()[key] }
	was := fate()
	w.commandWithoutRefresh(pb.OrderItems_RESUME, port, key)
	for _, row := range outcome.CommandRows(ledger.DecidedItem{Location: "in", Key: key, Was: was, Now: fate()}, time.Now()) {
		id := row.GetDelivery().GetMessage()
		w.rows.byMessage[id] = append(w.rows.byMessage[id], row.GetDelivery())
	}
}

func TestSplitMessageWithARedirectedPartIsPartlyDeliveredAfterACrash(t *testing.T) {
	t.Parallel()
	atEveryCut(t, "x,y", func(w *world, cutAt int, when string) bool {
		w.useSteps(func(l *Location) { l.Ports = []string{"out"} }, splitting(","))
		ports := portPolicies{"out": {Steps: chainOf(w.t, rejecting("y"))}, "other": {}}
		w.term(0, ports)
		w.redirect("one", "other")
		cut := w.crashAndFinish(cutAt, ports)
		if got := w.provenOutcome("one"); got != apitypes.OutcomePartlyDelivered {
			w.t.Errorf("%s: got %q", when, got)
		}
		return cut
	})
}

func TestSplitMessageIsDeliveredAfterItsPortsWereRenamed(t *testing.T) {
	formerly := func(name string) PortPolicy {
		return PortPolicy{Destination: ledger.Destination{Renamed: []string{name}}}
	}
	for name, renamed := range map[string]portPolicies{
		"the port that has every part": {"c": formerly("a"), "b": {}},
		"the port that lacks a part":   {"a": {}, "c": formerly("b")},
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				w := newWorld(t)
				w.items["one"] = "x,y"
				w.useSteps(nil, splitting(","))
				w.term(0, portPolicies{"a": {}, "b": {Steps: chainOf(t, rejecting("y"))}})
				w.commandWithoutRefresh(pb.OrderItems_RESUME, "", "one")
				w.term(0, renamed)
				if got := w.provenOutcome("one"); got != apitypes.OutcomeDelivered {
					t.Errorf("got %q", got)
				}
			})
		})
	}
}
