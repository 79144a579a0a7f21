package exchange

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestFilesChangeWhileTheLaneIsHeld(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f, keys := newBatchWorld(t, 12)
		f.location = oneLane
		late, withdrawn := keys[4], keys[6]
		content := f.items[late]
		delete(f.items, late)
		f.refusePublishing("out", keys[3])
		e, s := f.owner(map[string]PortPolicy{"out": {}})
		s.list()
		time.Sleep(time.Minute)
		if f.fate(withdrawn) != pb.Fate_INTENDED {
			t.Error("the flow has not worked ahead")
		}
		f.mu.Lock()
		f.folder.fail, f.items[late] = nil, content
		delete(f.items, withdrawn)
		f.mu.Unlock()
		s.list()
		f.command(e, pb.OrderItems_RESUME, "", keys[3])
		for range 6 {
			s.list()
			time.Sleep(10 * time.Second)
		}
		e.Close()
		if got := f.contents("out"); !slices.Equal(got, slices.Delete(keys, 6, 7)) || !slices.IsSorted(f.arrivals("out")) || f.leftovers() > 0 {
			t.Errorf("arrived %v, IDs in order %v, %d temporary files left", got, slices.IsSorted(f.arrivals("out")), f.leftovers())
		}
		last := map[string]Event{}
		for _, event := range f.happened {
			last[event.Message] = event
		}
		for _, event := range last {
			if event.Kind != "settled" {
				t.Errorf("the history of %s ends with %s", event.Key, event.Kind)
			}
		}
	})
}

func TestStoppedLocationDoesNotDeliverALateListing(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f, keys := newBatchWorld(t, 10)
		f.location = oneLane
		e, s := f.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.SetStopped("in", true)
		time.Sleep(time.Second)
		s.list()
		time.Sleep(time.Minute)
		if got := f.contents("out"); len(got) > 0 {
			t.Errorf("the stopped location delivered %v", got)
		}
		e.SetStopped("in", false)
		time.Sleep(time.Minute)
		if got := f.contents("out"); !slices.Equal(got, keys) {
			t.Errorf("after the start, arrived %v", got)
		}
	})
}

// Without a receipt, a port looks for the marker in its current directory, which may have changed.
func TestMarkerIsRemovedWhereItWasFirstUsed(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f, keys := newBatchWorld(t, 10)
		f.location = oneLane
		f.refusePublishing("out", keys[3])
		// Messages that are staged at the same instant may report their receipts in any order.
		first, firstAt := map[string][]string{}, map[string]time.Time{}
		f.folder.around = func(r Request, content string) (Reply, error) {
			reply, err := f.withMarkers(r, content)
			marker := r.Message.GetStaging().GetMarker()
			if r.Op == OpStage && (first[marker] == nil || time.Now().Equal(firstAt[marker])) {
				first[marker] = append(first[marker], reply.Receipt)
				firstAt[marker] = time.Now()
			}
			if r.Op == OpUnmark && first[marker] != nil && !slices.Contains(first[marker], r.Receipt) {
				t.Errorf("the marker is removed with receipt %q, want one of %q", r.Receipt, first[marker])
			}
			return reply, err
		}
		f.term(0, map[string]PortPolicy{"out": {}})
		if f.created == 0 || f.leftovers() > 0 {
			t.Errorf("%d markers created, %d temporary files left", f.created, f.leftovers())
		}
	})
}

// A port that overwrites one name goes by the IDs, unless a message is marked as in sequence.
func TestOnlyInheritedFollowersArePublishedInSequence(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f, keys := newBatchWorld(t, 8)
		f.location = oneLane
		f.refusePublishing("out", keys[3])
		ports := map[string]PortPolicy{"out": {}}
		f.term(0, ports)
		var marked []bool
		f.folder.fail = nil
		f.folder.around = func(r Request, content string) (Reply, error) {
			if r.Op == OpPublish {
				marked = append(marked, r.Message.GetStaging().GetInSequence())
			}
			return f.withMarkers(r, content)
		}
		e, s := f.owner(ports)
		f.command(e, pb.OrderItems_RESUME, "", keys[3])
		for range 3 {
			s.list()
			time.Sleep(10 * time.Second)
		}
		e.Close()
		if want := []bool{false, true, true, true, true}; !slices.Equal(marked, want) {
			t.Errorf("in sequence: %v, want %v", marked, want)
		}
	})
}
