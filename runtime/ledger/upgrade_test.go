package ledger

import (
	"fmt"
	"math"
	"testing"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestUpgradeIsDueAWeekAfterTheNewReleaseStarted(t *testing.T) {
	const day = 24 * time.Hour
	const previous = MachineVersion - 1
	for name, c := range map[string]struct {
		starts []uint32 // one per day
		due    time.Duration
	}{
		"upgraded":                {[]uint32{previous, MachineVersion}, 8 * day},
		"restarted":               {[]uint32{previous, MachineVersion, MachineVersion, MachineVersion}, 8 * day},
		"undone, and tried again": {[]uint32{previous, MachineVersion, previous, MachineVersion}, 10 * day},
	} {
		t.Run(name, func(t *testing.T) {
			l, _ := inMemory(t, time.Minute, nil)
			r := newReviewer(l)
			began := time.Now().Truncate(time.Second)
			versionAfter := func(d time.Duration) uint32 {
				r.now = func() time.Time { return began.Add(d) }
				r.review(t.Context(), peersOf("a"))
				return l.Version()
			}
			for i, machine := range c.starts {
				at := time.Duration(i) * day
				session := &pb.Session{Node: "a", Incarnation: fmt.Sprint("a", i), Machine: machine, Lock: "disk"}
				start := &pb.Command{AtMs: began.Add(at).UnixMilli(), Kind: &pb.Command_Register{Register: &pb.Register{Session: session, Seen: math.MaxUint64}}}
				if _, err := l.Apply(t.Context(), start); err != nil {
					t.Fatal(err)
				}
				versionAfter(at)
			}
			if got := versionAfter(c.due - time.Minute); got != previous {
				t.Errorf("version %d before the week is over, want %d", got, previous)
			}
			if got := versionAfter(c.due); got != MachineVersion {
				t.Errorf("version %d after the week, want %d", got, MachineVersion)
			}
		})
	}
}

func TestApplicationKeepsTheDefaultsOfTheReleaseThatLastRanIt(t *testing.T) {
	change := func(d *pb.Deploy) *pb.Command { return &pb.Command{Kind: &pb.Command_Deploy{Deploy: d}} }
	first, second := change(&pb.Deploy{Version: 1}), change(&pb.Deploy{Version: 2})
	removal := change(&pb.Deploy{Version: 2, Removed: true})
	for name, c := range map[string]struct {
		history []*pb.Command
		want    string
	}{
		"new cluster":         {[]*pb.Command{first}, ""},
		"unfinished upgrade":  {[]*pb.Command{upgrade(6), first}, "0.4"},
		"from 0.4.0":          {[]*pb.Command{upgrade(6), first, upgrade(8)}, "0.4"},
		"from 0.3.0":          {[]*pb.Command{upgrade(5), first, upgrade(8)}, ""},
		"through 0.5.0":       {[]*pb.Command{upgrade(6), first, upgrade(7), upgrade(8)}, ""},
		"deployed again":      {[]*pb.Command{upgrade(6), first, upgrade(8), second}, "0.4"},
		"another application": {[]*pb.Command{upgrade(6), first, upgrade(8), change(&pb.Deploy{Version: 2, Application: "new"})}, ""},
		"name reused":         {[]*pb.Command{upgrade(6), first, upgrade(8), removal, change(&pb.Deploy{Version: 3})}, ""},
		"removal rolled back": {[]*pb.Command{upgrade(6), first, removal, upgrade(8), change(&pb.Deploy{Version: 3, RollbackTo: 1})}, "0.4"},
	} {
		m := NewMachine()
		for i, command := range c.history {
			if err := m.Apply(uint64(i+1), command); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
		if got := InheritedDefaults(m.s, m.current()); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
