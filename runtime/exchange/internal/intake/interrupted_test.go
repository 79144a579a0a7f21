package intake

import (
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestInterruptedItemGoesBeforeNewOnes(t *testing.T) {
	at := func(id string, state pb.Progress_State, ports ...string) *pb.Fate {
		f, details := &pb.Fate{State: pb.Fate_INTENDED, MessageId: id, Pending: ports}, &pb.FateDetails{}
		for _, port := range ports {
			p := &pb.Progress{Port: port, State: state}
			if state == pb.Progress_STAGED {
				p.Receipt = "receipt"
			}
			details.Progress = append(details.Progress, p)
		}
		f.SetDetails(details)
		return f
	}
	half, split, suspended := at("2", pb.Progress_UNSENT, "b"), at("2", pb.Progress_UNSENT, "a"), at("1", pb.Progress_STAGED, "a", "b")
	half.Delivered, suspended.State = []string{"a"}, pb.Fate_SUSPENDED
	split.SetDetails(&pb.FateDetails{Parts: &pb.Parts{Digest: []byte{1}, Count: 9, Next: 4}})
	staged := at("2", pb.Progress_STAGED, "a", "b")

	for name, c := range map[string]struct {
		fate, replaced *pb.Fate
		first          bool
	}{
		"delivered to one port":      {half, nil, true},
		"some parts delivered":       {split, nil, true},
		"in doubt":                   {at("2", pb.Progress_NONE, "a"), nil, true},
		"perhaps published":          {staged, nil, true},
		"not sent":                   {at("2", pb.Progress_UNSENT, "a", "b"), nil, false},
		"staged at its only port":    {at("2", pb.Progress_STAGED, "a"), nil, false},
		"behind a corrected file":    {staged, at("1", pb.Progress_STAGED, "a", "b"), false},
		"behind a suspended version": {staged, suspended, false},
	} {
		newer, old := &adapterpb.Item{Key: "new"}, &adapterpb.Item{Key: "old"}
		for _, l := range []*adapterpb.Listing{
			{Final: true, Items: []*adapterpb.Item{newer, old}},
			{Final: true, HeldBack: []*adapterpb.Item{newer}, Items: []*adapterpb.Item{old}},
		} {
			cfg, fates := newSimulation(t, true).cfg, map[string]*pb.Fate{"old": c.fate}
			if cfg.Lane, cfg.ReadsAhead = nil, true; c.replaced != nil {
				fates["replaced"] = c.replaced
			}
			m := New(cfg, Inherited{Fates: fates})
			m.Attached()
			m.listed(l)
			m.Ready()
			if got := m.flights.has("old"); got != c.first {
				t.Errorf("%s, %d held back: started first: %v, want %v", name, len(l.HeldBack), got, c.first)
			}
		}
	}
}
