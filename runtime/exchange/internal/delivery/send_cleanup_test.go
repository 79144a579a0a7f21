package delivery

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// stagedInBatch returns the fate of a message that was staged at port a, with a shared marker.
func stagedInBatch(state pb.Fate_State, pending ...string) *pb.Fate {
	fate := &pb.Fate{State: state, MessageId: newID(), Pending: pending}
	fate.SetDetails(&pb.FateDetails{Progress: []*pb.Progress{{Port: "a", State: pb.Progress_STAGED, Receipt: "receipt", Marker: "batch"}}})
	return fate
}

func (f *fixture) postponeAbort(fate *pb.Fate) {
	f.port.stages = true
	job := items.Job{Candidate: items.Candidate{Item: &adapterpb.Item{Key: itemKey}}, Fate: fate}
	d := newDelivery(f.cfg, job, newHalt(), nil)
	f.cfg.Ports.Leftovers.add(d.caller.leftover(d.caller.abortRequest("a", "receipt")))
}

func (f *fixture) expectRemovals(want string) {
	f.t.Helper()
	f.cfg.Ports.Leftovers.removeDue(f.t.Context())
	f.expect(want)
}

func TestAPostponedAbortWaitsForALaggingReplica(t *testing.T) {
	scenario(t, "a", policies{"a": {}}, func(f *fixture) {
		f.postponeAbort(stagedInBatch(pb.Fate_INTENDED, "a"))
		f.expectRemovals("")
		time.Sleep(time.Minute)
		f.expectRemovals("abort a")
	})
}

func TestAPostponedAbortWaitsWhileItWouldLookLikeAnArrival(t *testing.T) {
	scenario(t, "a", policies{"a": {}}, func(f *fixture) {
		f.ledger.fate = stagedInBatch(pb.Fate_DELIVERED)
		f.postponeAbort(f.ledger.fate)
		f.expectRemovals("")
		f.ledger.fate.SetDetails(&pb.FateDetails{})
		f.expectRemovals("abort a")
	})
}

func TestAWaitingRemovalExpires(t *testing.T) {
	scenario(t, "a", policies{"a": {}}, func(f *fixture) {
		f.ledger.fate = stagedInBatch(pb.Fate_SUSPENDED, "a")
		f.postponeAbort(f.ledger.fate)
		time.Sleep(maxLeftoverAge + time.Second)
		f.expectRemovals("")
		if n := len(f.cfg.Ports.Leftovers.queue); n > 0 {
			f.t.Errorf("%d removals are still waiting", n)
		}
	})
}

func TestAPostponedRemovalIsReportedAndSparesAMarkerInUse(t *testing.T) {
	scenario(t, "a", policies{"a": {}}, func(f *fixture) {
		f.port.stages = true
		f.ledger.fate = stagedInBatch(pb.Fate_DISCARDED)
		f.cfg.Ports.Markers = NewMarkers(map[string]*pb.Fate{"other": stagedInBatch(pb.Fate_INTENDED, "a")})
		f.port.on("unmark a", refused)
		f.start()
		f.expect("unmark a, CLEANUP-POSTPONED, settle, SETTLED")
		f.expectRemovals("abort a")
	})
}

func TestAnInterruptedUploadIsReportedWhileItsAdapterIsDown(t *testing.T) {
	scenario(t, "a", policies{"a": {Backup: "b", BackupAfter: time.Nanosecond}, "b": {}}, func(f *fixture) {
		f.port.stages = true
		f.port.on("stage a", func() error {
			f.port.exited.Store("a", true)
			return ports.ErrInterrupted
		})
		f.start()
		f.expect("read, INTEND, stage a")
		f.scheduler.resume("a")
		f.expect("CLEANUP-POSTPONED, REDIRECT, UNSENT, stage b, STAGED, publish b, DELIVERED, release b, settle, SETTLED")
	})
}

// A crash loses a postponed removal, so the marker must go before the ledger stops naming it.
func TestAFailedUnmarkIsRepeatedBeforeTheMessageIsStagedAlone(t *testing.T) {
	scenario(t, "a", policies{"a": {}}, func(f *fixture) {
		f.port.stages = true
		f.ledger.fate = stagedInBatch(pb.Fate_INTENDED, "a")
		f.ledger.fate.SetDetails(&pb.FateDetails{Progress: []*pb.Progress{{Port: "a", State: pb.Progress_UNSENT, Marker: "batch"}}})
		f.cfg.Ports.Markers = NewMarkers(map[string]*pb.Fate{"own": f.ledger.fate})
		f.port.on("unmark a", refused)
		f.start()
		f.expect("read, unmark a, CLEANUP-POSTPONED, stage a, unmark a, STAGED, publish a, DELIVERED, release a, settle, SETTLED")
	})
}
