package ledger

import (
	"errors"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// deployOf returns a deployment in which each location reads its own source.
func deployOf(version uint64, locations ...string) *pb.Command {
	d := &pb.Deploy{Version: version, Groups: []string{"g"}, Locations: map[string]string{}, Sources: map[string]*pb.Source{}}
	for _, l := range locations {
		d.Locations[l], d.Sources[l] = "g", &pb.Source{Identity: "file://" + l}
	}
	return &pb.Command{Kind: &pb.Command_Deploy{Deploy: d}}
}

// After a restore, every location waits for an operator. That includes locations deployed in the
// meantime, because they may also have been deployed after the backup.
func TestRestoreHoldsLocationsUntilReleased(t *testing.T) {
	m := NewMachine()
	m.s.Version = MachineVersion
	apply := func(c *pb.Command) error { return m.Apply(m.s.Index+1, c) }
	release := func(r *pb.ReleaseLocation) error {
		return apply(&pb.Command{Kind: &pb.Command_ReleaseLocation{ReleaseLocation: r}})
	}
	held := func(location string) *pb.Hold { return m.s.Held[RecordOf(m.s, location)] }
	if err := apply(deployOf(1, "a", "b")); err != nil {
		t.Fatal(err)
	}
	m.holdAll(7)
	if err := apply(deployOf(2, "a", "b", "c")); err != nil {
		t.Fatal(err)
	}
	for _, l := range []string{"a", "b", "c"} {
		if held(l).GetBackupMs() != 7 {
			t.Errorf("location %s is not held", l)
		}
	}
	for _, l := range []string{"a", "c"} {
		if err := release(&pb.ReleaseLocation{Location: l}); err != nil || held(l) != nil {
			t.Errorf("release %s: %v, and it is %v", l, err, held(l))
		}
	}
	if err := release(&pb.ReleaseLocation{Record: "b"}); !errors.Is(err, ErrStale) {
		t.Errorf("the hold ended without an operator's command: %v", err)
	}
	if err := release(&pb.ReleaseLocation{Location: "b", Delivered: true}); err != nil || !held("b").GetDelivered() {
		t.Errorf("as delivered: %v, %v", err, held("b"))
	}
	if err := release(&pb.ReleaseLocation{Record: "b"}); err != nil || held("b") != nil {
		t.Errorf("the items are recorded, but the location is still on hold: %v, %v", err, held("b"))
	}
	if err := release(&pb.ReleaseLocation{Location: "b"}); !errors.Is(err, ErrUnknown) {
		t.Errorf("release of a location that is not on hold: %v", err)
	}
	if err := apply(deployOf(3, "a", "b", "c", "d")); err != nil || held("d") != nil {
		t.Errorf("a new location is held when all others are released: %v", err)
	}
}
