package delivery

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestAWaitingSendRepeatsNoWork(t *testing.T) {
	scenario(t, "a", nil, func(f *fixture) {
		f.cfg.Steps = &wordSteps{trace: &f.trace}
		f.cfg.Ports.Update(policies{"a": {Steps: f.cfg.Steps}})
		f.port.on("send a", busy)
		f.start()
		f.expect("read, steps, INTEND, steps, IN-DOUBT, send a, UNSENT")
		f.scheduler.resume("a")
		f.expect("IN-DOUBT, send a, DELIVERED, settle, SETTLED")
		f.expectEnd(pb.Fate_SETTLED)
	})
}

func TestOnlyRefusalsWithoutDoubtAreCounted(t *testing.T) {
	counted := func() error { return ports.ErrorOf(&adapterpb.Error{Kind: adapterpb.Error_BUSY, Refused: true}) }
	scenario(t, "a", policies{"a": {Attempts: 9}}, func(f *fixture) {
		f.port.probe = adapterpb.Arrival_ARRIVAL_UNKNOWN
		for i, attempt := range []struct {
			want   uint32
			answer func() error
		}{{0, busy}, {0, counted}, {1, counted}, {2, timedOut}, {2, counted}, {2, busy}} {
			f.port.on("send a", func() error {
				sent, recorded := f.port.refusals.Load(), f.ledger.current().ProgressAt("a").GetRefusals()
				if sent != attempt.want || recorded != attempt.want {
					f.t.Errorf("attempt %d: sent %d refusals and recorded %d, want %d", i, sent, recorded, attempt.want)
				}
				f.delivery.Drain()
				return attempt.answer()
			})
			f.start() // each attempt has a new owner
			if trace := f.advance(); !strings.Contains(trace, "send a") {
				f.t.Errorf("attempt %d was not made: %s", i, trace)
			}
			f.expectEnd(pb.Fate_INTENDED)
		}
	})
}

// hang blocks the next such call until release is called.
func (f *fixture) hang(call string) (release func()) {
	released := make(chan error)
	f.port.on(call, func() error { return <-released })
	return func() { close(released) }
}

func TestABranchResumesWhileAnotherIsSending(t *testing.T) {
	scenario(t, "a b", policies{"a": {}, "b": {}}, func(f *fixture) {
		release := f.hang("send a")
		f.port.on("send b", busy)
		f.start()
		f.advance()
		f.scheduler.resume("b")
		f.expect("IN-DOUBT, send b, DELIVERED")
		if n := f.delivery.activity.Tasks(); n != 1 {
			f.t.Errorf("the delivery has %d tasks, want 1", n)
		}
		release()
		f.expect("DELIVERED, settle, SETTLED")
		f.expectEnd(pb.Fate_SETTLED)
	})
}

func TestOutcomeBeforeTurnDoesNotDependOnPortOrder(t *testing.T) {
	for name, c := range map[string]struct {
		next   func(*fixture)
		behind bool
	}{
		"sent":      {func(f *fixture) { f.scheduler.resume("free") }, true},
		"parked":    {func(f *fixture) { f.delivery.Park() }, true},
		"suspended": {func(f *fixture) { f.delivery.Suspend("by an operator") }, true},
		"drained":   {func(f *fixture) { f.delivery.Drain() }, false},
	} {
		for _, to := range []string{"free needed", "needed free"} {
			t.Run(name+"/"+to, func(t *testing.T) {
				scenario(t, to, policies{"free": {}, "needed": {}}, func(f *fixture) {
					f.freePorts = []string{"free"}
					f.port.on("send free", busy)
					f.start()
					trace := f.advance()
					c.next(f)
					trace += f.advance()
					if strings.Contains(trace, "send needed") {
						f.t.Errorf("the item overtook an earlier version: %s", trace)
					}
					if got := f.expectEnd(pb.Fate_INTENDED).Behind; got != c.behind {
						f.t.Errorf("Behind is %v, want %v", got, c.behind)
					}
				})
			})
		}
	}
}

func TestAHaltEndsAWaitWithoutAnotherAttempt(t *testing.T) {
	for name, c := range map[string]struct {
		halt  func(*fixture)
		want  string
		state pb.Fate_State
		saved int
	}{
		"drain":   {func(f *fixture) { f.delivery.Drain() }, "", pb.Fate_INTENDED, 1},
		"park":    {func(f *fixture) { f.delivery.Park() }, "", pb.Fate_INTENDED, 1},
		"suspend": {func(f *fixture) { f.delivery.Suspend("by an operator") }, "SUSPEND", pb.Fate_SUSPENDED, 1},
		"cancel":  {func(f *fixture) { f.cancel() }, "", pb.Fate_INTENDED, 0},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, "a", policies{"a": {}}, func(f *fixture) {
				f.port.on("send a", busy)
				f.start()
				f.expect("read, INTEND, send a, UNSENT")
				c.halt(f)
				f.expect(c.want)
				if got := len(f.expectEnd(c.state).Attempts); got != c.saved {
					f.t.Errorf("the outcome has the attempts of %d sends, want %d", got, c.saved)
				}
			})
		})
	}
}

func TestAWaitingSendFollowsItsRenamedPort(t *testing.T) {
	scenario(t, "a", policies{"a": {}}, func(f *fixture) {
		f.port.on("send a", busy)
		f.start()
		f.advance()
		f.cfg.Ports.Update(policies{"b": {Destination: ledger.Destination{ID: 1, Renamed: []string{"a"}}}})
		f.scheduler.resume("a")
		f.expect("REDIRECT, IN-DOUBT, send b, DELIVERED, settle, SETTLED")
		f.expectEnd(pb.Fate_SETTLED)
	})
}

func TestAnItemIsSettledOnlyAfterItsWaitingPart(t *testing.T) {
	resume := func(f *fixture) { f.scheduler.resume("a") }
	for name, c := range map[string]struct {
		endWait func(*fixture)
		answer  func() error
		state   pb.Fate_State
	}{
		"delivered": {resume, accepted, pb.Fate_SETTLED},
		"refused":   {resume, refused, pb.Fate_SUSPENDED},
		"drained":   {func(f *fixture) { f.delivery.Drain() }, accepted, pb.Fate_INTENDED},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, "a", policies{"a": {}}, func(f *fixture) {
				f.source.content = "x y z"
				f.cfg.Steps = &wordSteps{trace: &f.trace}
				f.port.on("send a", busy, accepted, accepted, c.answer)
				f.start()
				got := f.advance()
				if n := f.ledger.current().GetParts().Finished(); n != 2 || strings.Contains(got, "settle") {
					f.t.Errorf("%d parts are finished, want 2 and no settlement: %s", n, got)
				}
				c.endWait(f)
				f.advance()
				f.expectEnd(c.state)
			})
		})
	}
}

// claimCheck sends content of more than one byte through the port "files".
func claimCheck(t *testing.T) *ports.ClaimCheck {
	t.Helper()
	name, err := sdk.ParseTemplate("{{fairlead.id}}")
	if err != nil {
		t.Fatal(err)
	}
	return &ports.ClaimCheck{Port: "files", Above: 1, Directory: name, Name: name}
}

func TestContentIsSentOnceAcrossTheWaitsOfAClaimCheck(t *testing.T) {
	scenario(t, "a", policies{"a": {ClaimCheck: claimCheck(t)}, "files": {HoldsContent: true}}, func(f *fixture) {
		f.source.content = "large"
		f.port.on("send files", busy)
		f.port.on("send a", busy)
		f.start()
		f.expect("read, INTEND, send files")
		f.scheduler.resume("files")
		f.expect("send files, send a, UNSENT")
		f.scheduler.resume("a")
		f.expect("IN-DOUBT, send a, DELIVERED, settle, SETTLED")
		f.expectEnd(pb.Fate_SETTLED)
	})
}

func TestWaitingContentEndsItsSendWhenARouteDeliversIt(t *testing.T) {
	deployed := policies{"a": {Backup: "b"}, "b": {}, "files": {}}
	scenario(t, "a files", deployed, func(f *fixture) {
		f.source.content = "large"
		f.port.on("send a", busy, refused)
		release := f.hang("send files")
		f.start()
		f.advance()

		// The routed send began before this deployment, so the claim check cannot share it.
		deployed["b"] = ports.Policy{ClaimCheck: claimCheck(f.t)}
		deployed["files"] = ports.Policy{HoldsContent: true}
		f.cfg.Ports.Update(deployed)
		f.port.on("send files", busy)
		f.scheduler.resume("a")
		f.advance()
		release()
		f.expect("DELIVERED")
		f.scheduler.resume("files")
		f.expect("IN-DOUBT, send b, DELIVERED, settle, SETTLED")
		f.expectEnd(pb.Fate_SETTLED)
	})
}
