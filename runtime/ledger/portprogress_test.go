package ledger

import (
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func progressChange(state pb.Progress_State, receipt string, serial uint32) *pb.FateChange {
	return &pb.FateChange{Change: &pb.FateChange_Progress{Progress: &pb.Progress{Port: "out", State: state, Receipt: receipt, Serial: serial}}}
}

// A proposal that timed out may be committed after the changes that follow it.
func TestDelayedDuplicateDoesNotRevertProgress(t *testing.T) {
	changes := []*pb.FateChange{
		{Change: &pb.FateChange_Intend{Intend: &pb.Intend{MessageId: "m", Ports: []string{"out"}, Unsent: []string{"out"}}}},
		progressChange(pb.Progress_STAGED, "first", 1),
		progressChange(pb.Progress_UNSENT, "", 2),
		progressChange(pb.Progress_NONE, "", 3),
		progressChange(pb.Progress_STAGED, "second", 4),
		{Change: &pb.FateChange_Delivered{Delivered: &pb.Delivered{Ports: []string{"out"}}}},
		progressChange(pb.Progress_NONE, "", 5),
	}
	var fate *pb.Fate
	for i, change := range changes {
		var err error
		if fate, err = NextFate(fate, change, 1, 1); err != nil {
			t.Fatal(err)
		}
		for j, late := range changes[:i+1] {
			if again, err := NextFate(fate, late, 1, 1); err != nil || !proto.Equal(again, fate) {
				t.Errorf("change %d after change %d: progress %v, %v; want %v", j, i, again.GetProgress(), err, fate.GetProgress())
			}
		}
	}
	if fate.GetState() != pb.Fate_DELIVERED || len(fate.GetProgress()) > 0 {
		t.Errorf("at the end: %v with progress %v", fate.GetState(), fate.GetProgress())
	}
}

// Replicas of version 4 must compute the same state.
func TestProgressRequiresVersionFive(t *testing.T) {
	for _, version := range []uint32{4, VersionOfProgress} {
		m := NewMachine()
		play(t, m, &pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: version}}}, deploy(1, "g"), registerNewest("a", "a1"), assign(place("g", "a", "a1"), 0))
		commit := func(c *pb.FateChange) error {
			c.Location, c.Key = "in", "item"
			return m.fates(&pb.FateBatch{Group: "g", Incarnation: "a1", Epoch: m.s.Groups["g"].GetEpoch(), Changes: []*pb.FateChange{c}})
		}
		for _, content := range []uint64{0, 7} {
			if err := commit(&pb.FateChange{Change: &pb.FateChange_Intend{Intend: &pb.Intend{MessageId: "m", Ports: []string{"out"}, Unsent: []string{"out"}, Content: content}}}); err != nil {
				t.Fatal(err)
			}
		}
		fate, old := m.s.Locations["in"].GetFates()["item"], version < VersionOfProgress
		if (fate.ProgressAt("out") == nil) != old || (fate.GetContent() == 0) != old {
			t.Errorf("version %d: progress %v, content %d", version, fate.GetProgress(), fate.GetContent())
		}
		for _, c := range []*pb.FateChange{progressChange(pb.Progress_STAGED, "r", 1), {Change: &pb.FateChange_Notice{Notice: &pb.Notice{Kind: "possible-duplicate"}}}} {
			if err := commit(c); errors.Is(err, ErrUnknown) != old {
				t.Errorf("version %d: %T: %v", version, c.GetChange(), err)
			}
		}
	}
}

func TestTakeOverMovesOnlyUncontestedFates(t *testing.T) {
	for name, c := range map[string]struct {
		holder, id string
		moves      bool
	}{"same group": {"g", "m", true}, "another group": {"other", "m", false}, "another message": {"g", "n", false}} {
		t.Run(name, func(t *testing.T) {
			m := NewMachine()
			play(t, m, &pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: MachineVersion}}}, deploy(1, "g"), registerNewest("a", "a1"), assign(place("g", "a", "a1"), 0))
			fate := &pb.Fate{State: pb.Fate_INTENDED, MessageId: "m", Pending: []string{"out"}}
			setProgress(fate, &pb.Progress{Port: "out", State: pb.Progress_STAGED, Receipt: "r", Serial: 1})
			m.setFate("old", "item", fate)
			m.s.Holders = map[string]string{"old": c.holder}
			m.s.Records = map[string]*pb.Record{"old": {Location: "old", Deployment: 1}}
			moved := Movable(fate, false)
			moved.MessageId = c.id
			change := &pb.FateChange{Location: "new", Key: "item", Change: &pb.FateChange_TakeOver{TakeOver: &pb.TakeOver{From: "old", Fate: moved}}}
			for range 2 { // a proposal may be repeated
				err := m.fates(&pb.FateBatch{Group: "g", Incarnation: "a1", Epoch: m.s.Groups["g"].GetEpoch(), Changes: []*pb.FateChange{change}})
				old, receipt := m.s.Locations["old"].GetFates()["item"], m.s.Locations["new"].GetFates()["item"].ProgressAt("out").GetReceipt()
				if errors.Is(err, ErrIllegal) == c.moves || (old == nil) != c.moves || (receipt == "r") != c.moves {
					t.Errorf("error %v, old fate %v, new receipt %q", err, old, receipt)
				}
			}
		})
	}
}

func TestResumeKeepsTheRefusalsOfAMessageInDoubt(t *testing.T) {
	suspended := &pb.Fate{State: pb.Fate_SUSPENDED, Pending: []string{"out"}}
	setProgress(suspended, &pb.Progress{Port: "out", Refusals: 2})
	next := resumed(suspended, "")
	permitResend(next, suspended)
	if p := next.ProgressAt("out"); p.GetState() != pb.Progress_RESUMED || p.GetRefusals() != 2 {
		t.Errorf("got %v, want RESUMED with 2 refusals", p)
	}
}
