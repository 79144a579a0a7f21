package delivery

import (
	"strings"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestEachStepIsCommittedBeforeTheNext(t *testing.T) {
	for name, c := range map[string]struct {
		stages, markers bool
		want            string
	}{
		"direct": {want: "read, INTEND, send a, DELIVERED, settle, SETTLED"},
		"staged": {stages: true, want: "read, INTEND, stage a, STAGED, publish a, DELIVERED, release a, settle, SETTLED"},
		"batch marker": {
			stages: true, markers: true,
			want: "read, INTEND, UNSENT, mark a, stage a, STAGED, publish a, DELIVERED, unmark a, release a, settle, SETTLED",
		},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, "a", policies{"a": {}}, func(f *fixture) {
				f.port.stages = c.stages
				f.port.markers = c.markers
				f.start()
				f.expect(c.want)
				f.expectEnd(pb.Fate_SETTLED)
			})
		})
	}
}

// takeOverAfter starts the delivery of an owner whose predecessor got as far as a commit.
func (f *fixture) takeOverAfter(commit string) {
	f.start()
	f.advance()
	f.expectEnd(pb.Fate_SETTLED)
	f.ledger.rewind(commit)
	f.start()
}

func TestAStagedSendContinuesFromEachCommit(t *testing.T) {
	for commit, want := range map[string]string{
		"INTEND":    "read, stage a, STAGED, publish a, DELIVERED, release a, settle, SETTLED",
		"STAGED":    "read, publish a, DELIVERED, release a, settle, SETTLED",
		"DELIVERED": "release a, read, settle, SETTLED",
	} {
		t.Run(commit, func(t *testing.T) {
			scenario(t, "a", policies{"a": {}}, func(f *fixture) {
				f.port.stages = true
				f.takeOverAfter(commit)
				f.expect(want)
				f.expectEnd(pb.Fate_SETTLED)
			})
		})
	}
}

func TestAMessageInDoubtIsProbedFirst(t *testing.T) {
	for name, c := range map[string]struct {
		probe   adapterpb.Arrival
		suspend bool
		want    string
	}{
		"arrived": {probe: adapterpb.Arrival_ARRIVAL_ARRIVED, want: "read, probe a, DELIVERED, settle, SETTLED"},
		"absent":  {probe: adapterpb.Arrival_ARRIVAL_ABSENT, want: "read, probe a, send a, DELIVERED, settle, SETTLED"},
		"resend":  {want: "read, probe a, POSSIBLE-DUPLICATE, send a, DELIVERED, settle, SETTLED"},
		"suspend": {suspend: true, want: "read, probe a, SUSPEND"},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, "a", policies{"a": {SuspendInDoubt: c.suspend}}, func(f *fixture) {
				f.port.probe = c.probe
				f.takeOverAfter("INTEND")
				f.expect(c.want)
			})
		})
	}
}

func TestARefusedMessageGoesToTheBackup(t *testing.T) {
	scenario(t, "a", policies{"a": {Backup: "b"}, "b": {}}, func(f *fixture) {
		f.port.on("send a", refused)
		f.start()
		f.expect("read, INTEND, send a, UNSENT, REDIRECT, UNSENT, IN-DOUBT, send b, DELIVERED, settle, SETTLED")
		f.expectEnd(pb.Fate_SETTLED)
	})
}

func TestAFailedAttemptThatArrivedSkipsTheBackup(t *testing.T) {
	scenario(t, "a", policies{"a": {Backup: "b"}, "b": {}}, func(f *fixture) {
		f.port.on("send a", timedOut)
		f.port.probe = adapterpb.Arrival_ARRIVAL_ARRIVED
		f.start()
		f.expect("read, INTEND, send a, probe a, DELIVERED, settle, SETTLED")
	})
}

func TestASuspendedMessageLeavesNothingStaged(t *testing.T) {
	scenario(t, "a", policies{"a": {}}, func(f *fixture) {
		f.port.stages = true
		f.port.on("publish a", refused)
		f.start()
		f.expect("read, INTEND, stage a, STAGED, publish a, abort a, UNSENT, SUSPEND")
		f.expectEnd(pb.Fate_SUSPENDED)
	})
}

func TestNothingFollowsAFailedCommit(t *testing.T) {
	for _, c := range []struct {
		rejected string
		stages   bool
		want     string
	}{
		{"INTEND", false, "read"},
		{"DELIVERED", false, "read, INTEND, send a"},
		{"STAGED", true, "read, INTEND, stage a"},
		{"DELIVERED", true, "read, INTEND, stage a, STAGED, publish a"},
	} {
		scenario(t, "a", policies{"a": {}}, func(f *fixture) {
			f.ledger.rejects = c.rejected
			f.port.stages = c.stages
			f.start()
			f.expect(c.want)
			if o := <-f.outcomes; o.Delivered || o.Confirmed {
				f.t.Errorf("without %s: got the outcome %+v", c.rejected, o)
			}
		})
	}
}

func TestAnItemStaysAtItsSourceUntilEveryPortHasIt(t *testing.T) {
	scenario(t, "a b", policies{"a": {}, "b": {}}, func(f *fixture) {
		f.port.on("send b", busy)
		f.start()
		got := f.advance()
		f.delivery.Drain()
		if got += f.advance(); strings.Contains(got, "settle") {
			f.t.Errorf("the item was settled without port b: %s", got)
		}
		f.expectEnd(pb.Fate_INTENDED)
	})
}

func TestADeliveredItemStaysAtItsSourceForANewPort(t *testing.T) {
	scenario(t, "a", policies{"a": {}, "b": {}}, func(f *fixture) {
		f.start()
		f.advance()
		f.expectEnd(pb.Fate_SETTLED)
		f.ledger.rewind("DELIVERED")
		f.cfg.Router = NewRouter([]string{"a", "b"}, nil)
		f.start()
		f.expect("read, SUSPEND, UNSENT")
		f.expectEnd(pb.Fate_SUSPENDED)
	})
}
