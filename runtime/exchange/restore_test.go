package exchange

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// restoredWorld has an item whose three parts have arrived, but whose fate shows none as started.
func restoredWorld(t *testing.T, ports map[string]PortPolicy) *world {
	w := newWorld(t)
	w.items["one"], w.settleFails = "a,b,c", true
	w.probeByContent()
	w.useSteps(func(l *Location) { l.Ordered, l.Hold, l.RestoredAt = true, true, time.Now() }, splitting(","))
	w.term(0, ports)
	f := w.machine.State().GetLocations()["in"].GetFates()["one"]
	d := f.Details()
	f.State, d.Parts.Next, d.Gap, w.settleFails = pb.Fate_INTENDED, 0, pb.FateDetails_IN_DOUBT, false
	f.SetDetails(d)
	return w
}

func TestUnstartedPartsAreProbedAfterRestore(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ports := map[string]PortPolicy{"out": {}, "copy": {Steps: chainOf(t, appending("~copy"))}}
		w := restoredWorld(t, ports)
		w.term(0, ports)
		w.want("", "out", "a", "b", "c")
		if w.want("", "copy", "a", "b", "c"); w.left() != 0 {
			t.Error("the item is still at its source")
		}
	})
}

func TestOneResumeSendsAllDoubtfulPartsAfterRestore(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ports := map[string]PortPolicy{"out": {SuspendInDoubt: true}}
		w := restoredWorld(t, ports)
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
		w.term(0, ports)
		w.wantSuspended("may have arrived")
		w.want("before the resume", "out", "a", "b", "c")
		w.resume("")
		w.term(0, ports)
		if n := w.events("possible-duplicate"); n != 3 || w.left() != 0 {
			t.Errorf("%d notices and %d items left, want 3 and 0", n, w.left())
		}
	})
}

// A destination that goes by message IDs cannot rule out a delivery under an ID that the restore has lost.
func TestProbeOfANewIDProvesNothingAfterRestore(t *testing.T) {
	for _, arrival := range []adapterpb.Arrival{adapterpb.Arrival_ARRIVAL_ABSENT, adapterpb.Arrival_ARRIVAL_REPEATABLE} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.items["one"] = "a,b"
			w.probe = func(string, *Message) adapterpb.Arrival { return arrival }
			w.useSteps(func(l *Location) { l.DoubtUntil = time.Now() }, splitting(","))
			w.term(0, map[string]PortPolicy{"out": {}})
			if n := w.events("possible-duplicate"); n != 2 || w.left() != 0 {
				t.Errorf("%v: %d notices and %d items left, want 2 and 0", arrival, n, w.left())
			}
		})
	}
}

func TestHarmfulRepeatIsSuspendedAfterRestore(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ports := map[string]PortPolicy{"out": {RestoreRisk: func() (string, bool) { return "it could overwrite", false }}}
		w := newWorld(t)
		w.items["one"] = "a,b"
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
		w.useSteps(func(l *Location) { l.RestoredAt, l.DoubtUntil, l.Ordered, l.Hold = time.Now(), time.Now(), true, true }, splitting(","))
		w.term(0, ports)
		w.wantSuspended("it could overwrite")
		w.want("before the resume", "out")
		w.resume("")
		w.term(0, ports)
		w.want("after the resume", "out", "a", "b")
	})
}

// A restored queue has forgotten the IDs of the messages that passed through it after the backup.
func TestRepeatToARestoredQueueIsReported(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ports := map[string]PortPolicy{"out": {RestoreRisk: func() (string, bool) { return "", true }}}
		w := restoredWorld(t, ports)
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_REPEATABLE }
		w.term(0, ports)
		if n := w.events("possible-duplicate"); n != 3 {
			t.Errorf("%d notices, want 3", n)
		}
	})
}
