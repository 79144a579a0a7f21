package delivery

import (
	"strings"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestAnUnroutedMessageIsInDoubtOnlyIfTheLedgerMayLackASend(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*fixture)
		inDoubt bool
	}{
		"never read":     {func(*fixture) {}, false},
		"at least once":  {func(f *fixture) { f.cfg.AtLeastOnce = true }, true},
		"restored":       {func(f *fixture) { f.ledger.fate.SetDetails(&pb.FateDetails{Gap: pb.FateDetails_RESUMED}) }, true},
		"streamed first": {func(f *fixture) { f.ledger.fate.Pending = []string{"a"} }, true},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, "a", policies{"a": {}}, func(f *fixture) {
				f.ledger.fate = &pb.Fate{State: pb.Fate_INTENDED, MessageId: newID(), Suspensions: 1}
				c.change(f)
				f.start()
				if got := f.advance(); strings.Contains(got, "POSSIBLE-DUPLICATE") != c.inDoubt {
					f.t.Errorf("got %s, want a possible duplicate: %v", got, c.inDoubt)
				}
				f.expectEnd(pb.Fate_SETTLED)
			})
		})
	}
}
