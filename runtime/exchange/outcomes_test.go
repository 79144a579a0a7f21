package exchange

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// histories returns the recorded steps, by message ID.
func (w *world) histories() map[string][]tracking.Entry {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := map[string][]tracking.Entry{}
	for _, e := range w.happened {
		all[e.Message] = append(all[e.Message], tracking.Entry{At: e.At, Key: e.Key, Kind: e.Kind, Port: e.Port, Text: e.Text, Facts: e.Facts})
	}
	return all
}

// checkOutcomes runs after every test. No port's outcome may contradict the arrivals, even if a crash has
// lost any one stretch of the history.
func (w *world) checkOutcomes() {
	const longest = 30                // steps for which every loss is tried
	arrivals := map[string][]string{} // ports, by message ID
	w.mu.Lock()
	for port, ids := range w.arrived {
		for _, id := range ids {
			arrivals[id] = append(arrivals[id], port)
		}
	}
	mayLie := w.probe != nil
	w.mu.Unlock()
	for id, steps := range w.histories() {
		for from := len(steps); from >= 0 && len(steps) <= longest; from-- {
			for to := from; to <= len(steps); to++ {
				known := outcome.Of(slices.Concat(steps[:from], steps[to:]), nil)
				lost := to > from
				if !known.HasEnded() || known.IsSplit() || lost && !hasEnd(steps[to:]) {
					continue
				}
				for _, p := range known.Ports(true) {
					if wrong := contradiction(p, arrivals[id], mayLie); wrong != "" {
						w.t.Errorf("%s at port %s: %s, without steps %d to %d of%s", steps[0].Key, p.Port, wrong, from, to, describeSteps(steps))
						return
					}
				}
			}
		}
	}
}

func hasEnd(steps []tracking.Entry) bool {
	return slices.ContainsFunc(steps, func(e tracking.Entry) bool { return e.Decision != nil && e.Decision.End != "" })
}

func contradiction(p apitypes.PortOutcome, arrivedAt []string, probeMayLie bool) string {
	switch {
	case p.Outcome == apitypes.OutcomeUnknown, p.Detail == outcome.CarriedOver:
	case p.Outcome != apitypes.OutcomeDelivered && slices.Contains(arrivedAt, p.Port) && !probeMayLie:
		return p.Outcome + " although it arrived"
	case p.Outcome == apitypes.OutcomeDelivered && len(arrivedAt) == 0: // a port may have been renamed
		return "delivered although it arrived nowhere"
	}
	return ""
}

func describeSteps(steps []tracking.Entry) (text string) {
	for i, e := range steps {
		text += fmt.Sprintf("\n%d %s %s %s %+v", i, e.Kind, e.Port, e.Text, e.Decision)
	}
	return text
}

// outcomes returns a line for each message that has ended, sorted.
func (w *world) outcomes() (lines []string) {
	for _, steps := range w.histories() {
		if known := outcome.Of(steps, nil); known.HasEnded() {
			m := apitypes.Message{Ports: known.Ports(true)}
			lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s; %s", steps[0].Key, known.Summary(m.Ports), m.PortSummary())))
		}
	}
	slices.Sort(lines)
	return lines
}

func TestOutcomes(t *testing.T) {
	refuse := func(ports ...string) func(*world) {
		return func(w *world) {
			w.fail = func(port string, _ *Message) error {
				if slices.Contains(ports, port) {
					return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "no"}
				}
				return nil
			}
		}
	}
	only := func(ports ...string) func(*Location) { return func(l *Location) { l.Ports = ports } }
	for name, test := range map[string]struct {
		setup   func(*world)
		ports   func(*testing.T) portPolicies
		command pb.OrderItems_Order
		to      string
		want    []string
	}{
		"delivered": {want: []string{"one delivered; a: delivered, b: delivered"}},
		"kept at its source": {
			setup: func(w *world) { w.kept = true },
			want:  []string{"one delivered; a: delivered, b: delivered"},
		},
		"discarded": {setup: refuse("a", "b"), command: pb.OrderItems_DISCARD, want: []string{"one discarded; a: discarded, b: discarded"}},
		"discarded after one port had it": {
			setup: refuse("b"), command: pb.OrderItems_DISCARD,
			want: []string{"one partly delivered; a: delivered, b: discarded"},
		},
		"discarded in doubt": {
			setup: func(w *world) {
				w.location = only("a")
				w.lose = func(string, *Message) error { return &AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: "timeout"} }
				w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
			},
			command: pb.OrderItems_DISCARD, want: []string{"one unknown; a: unknown"},
		},
		"redirected": {
			setup:   func(w *world) { w.location = only("a"); refuse("a")(w) },
			command: pb.OrderItems_RESUME, to: "b", want: []string{"one partly delivered; a: replaced, b: delivered"},
		},
		"taken by a backup port": {
			setup: func(w *world) { w.location = only("a"); refuse("a")(w) },
			ports: func(*testing.T) portPolicies { return portPolicies{"a": {Backup: "b"}, "b": {}} },
			want:  []string{"one partly delivered; a: replaced, b: delivered"},
		},
		"given to a port's failed_to": {
			setup: func(w *world) { w.location = only("a"); refuse("a")(w) },
			ports: func(*testing.T) portPolicies { return portPolicies{"a": {FailedTo: "b"}, "b": {}} },
			want:  []string{"one discarded; a: discarded, b: delivered"},
		},
		"given to the location's failed_to": {
			setup: func(w *world) {
				w.useSteps(func(l *Location) { l.Ports, l.FailedTo = []string{"a"}, "b" }, rejecting("y"))
			},
			want: []string{"one discarded; b: delivered"},
		},
		"filtered by the location": {setup: func(w *world) { w.useSteps(nil, dropping("y")) }, want: []string{"one filtered out;"}},
		"filtered by one port": {
			ports: func(t *testing.T) portPolicies { return portPolicies{"a": {}, "b": {Steps: chainOf(t, dropping("y"))}} },
			want:  []string{"one partly delivered; a: delivered, b: filtered out"},
		},
		"split": {
			setup: func(w *world) { w.useSteps(only("a"), splitting(","), dropping("y")) },
			want:  []string{"one delivered; a: delivered", "one#1 delivered; a: delivered", "one#2 filtered out;"},
		},
		"split and discarded": {
			setup:   func(w *world) { w.useSteps(only("a"), splitting(",")) },
			ports:   func(t *testing.T) portPolicies { return portPolicies{"a": {Steps: chainOf(t, rejecting("y"))}} },
			command: pb.OrderItems_DISCARD,
			want:    []string{"one partly delivered; a: partly delivered", "one#1 delivered; a: delivered", "one#2 discarded; a: discarded"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.items["one"] = "x,y"
				ports := portPolicies{"a": {}, "b": {}}
				if test.ports != nil {
					ports = test.ports(t)
				}
				if test.setup != nil {
					test.setup(w)
				}
				w.term(0, ports)
				if test.command != 0 {
					if got := w.outcomes(); slices.ContainsFunc(got, func(line string) bool { return strings.HasPrefix(line, "one ") }) {
						t.Errorf("a suspended message has ended: %q", got)
					}
					w.commandWithoutRefresh(test.command, test.to, "one")
					w.term(0, ports)
				}
				if got := w.outcomes(); !slices.Equal(got, test.want) {
					t.Errorf("got %q, want %q", got, test.want)
				}
			})
		})
	}
}

// The owner is cut off before each effect and commit.
func TestEachArrivalHasOneReceipt(t *testing.T) {
	evidence := map[string]bool{}
	for cut := 1; cut <= 12; cut++ {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "one")
			shout := func(content string) []*adapterpb.StepResult {
				return []*adapterpb.StepResult{resultWith(adapterpb.StepResult_PASSED, strings.ToUpper(content)+"!")}
			}
			ports := portPolicies{"out": {Steps: chainOf(t, shout), Deployment: 7, DeployedAt: time.UnixMilli(-1)}}
			var sent *adapterpb.Part
			w.lose = func(_ string, m *Message) error { sent = m.GetParts()[0]; return nil }
			w.term(cut, ports)
			w.term(0, ports)
			id := w.arrivals("out")[0]
			receipts := outcome.Of(w.histories()[id], nil).Ports(true)[0].Receipts
			want := apitypes.Checksum{Size: int64(len("CONTENT OF ONE!")), SHA256: hex.EncodeToString(sent.GetSha256())}
			if len(receipts) != 1 || receipts[0].Body() != want || receipts[0].Deployment != 7 || receipts[0].Repeat {
				t.Fatalf("cut at %d: got the receipts %+v, want one for %+v by deployment 7", cut, receipts, want)
			}
			evidence[receipts[0].Evidence] = true
		})
	}
	if !evidence[apitypes.EvidenceAnswered] || !evidence[apitypes.EvidenceProbed] {
		t.Errorf("got the evidence %v, want both answered and probed", evidence)
	}
}

func TestRepeatSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
		ports := portPolicies{"out": {}}
		w.term(4, ports) // after the send, before its commit
		w.term(0, ports)
		receipts := outcome.Of(w.histories()[w.arrivals("out")[0]], nil).Ports(true)[0].Receipts
		if len(w.arrivals("out")) != 2 || len(receipts) != 2 || receipts[0].Repeat || !receipts[1].Repeat {
			t.Errorf("%d arrivals have the receipts %+v, want two, and the second as a repeat", len(w.arrivals("out")), receipts)
		}
	})
}
