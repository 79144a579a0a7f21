package ledger

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func mutePort(application, name string, at, until int64) *pb.Command {
	mute := &pb.Mute{Kind: "port", Name: name, Application: application, UntilMs: until}
	return &pb.Command{AtMs: at, Kind: &pb.Command_SetMute{SetMute: mute}}
}

func TestMutesAreReplacedAndEndedOnce(t *testing.T) {
	m := NewMachine()
	if err := m.Apply(1, mutePort("a", "a.out", 1, 10)); !errors.Is(err, ErrIllegal) {
		t.Fatalf("before the upgrade: got %v, want ErrIllegal", err)
	}
	m.s.Version = VersionOfMutes
	do(t, m, mutePort("a", "a.out", 1, 30), mutePort("a", "a.out", 1, 30), mutePort("a", "a.out", 2, 20))
	for at, want := range map[int64]int{19: 1, 20: 0} {
		if got := MutesAt(m.s, time.UnixMilli(at)); len(got) != want {
			t.Errorf("at %d: got %v, want %d mutes", at, got, want)
		}
	}
	do(t, m, mutePort("a", "a.out", 3, 0), mutePort("a", "a.out", 3, 0))
	var kinds []string
	for _, e := range m.s.Events {
		kinds = append(kinds, e.Kind)
	}
	if want := []string{"alerts-muted", "alerts-muted", "alerts-unmuted"}; !slices.Equal(kinds, want) || len(m.s.Mutes) > 0 {
		t.Errorf("got events %v and mutes %v, want %v and none", kinds, m.s.Mutes, want)
	}
}

func TestMutesAreLimitedPerApplication(t *testing.T) {
	m := NewMachine()
	m.s.Version = VersionOfMutes
	for i := range MaxMutes {
		do(t, m, mutePort("a", fmt.Sprint("a.", i), 1, 10))
	}
	if err := m.Apply(m.s.Index+1, mutePort("a", "a.extra", 2, 10)); !errors.Is(err, ErrIllegal) {
		t.Errorf("over the limit: got %v, want ErrIllegal", err)
	}
	do(t, m, mutePort("b", "b.out", 2, 20), mutePort("a", "a.0", 2, 20), mutePort("a", "a.extra", 10, 20))
	if len(m.s.Mutes) != 3 {
		t.Errorf("got %d mutes, want the 3 that have not expired", len(m.s.Mutes))
	}
}
