package ledger

import (
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestSuspensionNamesItsMessageOnlyAfterTheUpgrade(t *testing.T) {
	m := newCounterFixture(t).m
	fate := &pb.Fate{State: pb.Fate_SUSPENDED, MessageId: "m1"}
	fate.SetDetails(&pb.FateDetails{Name: "a.csv"})
	m.setFate("in", "key", fate)
	for version, want := range map[uint32]string{6: `item "key"`, 7: "message m1 (a.csv)"} {
		m.s.Version = version
		if got := m.describeItem(&pb.FateChange{Location: "in", Key: "key"}); got != want {
			t.Errorf("version %d: got %s, want %s", version, got, want)
		}
	}
}

func TestAmendedReasonKeepsTheSuspensionTimeOnlyAfterTheUpgrade(t *testing.T) {
	for version, want := range map[uint32]int64{6: 200, 7: 100} {
		m := running(t)
		m.s.Version = version
		for _, at := range []int64{100, 200} {
			c := fates("g", "a1", 1, suspended("k", "no route"))
			c.AtMs = at
			if err := m.Apply(m.s.Index+1, c); err != nil {
				t.Fatal(err)
			}
		}
		if got := m.s.Locations["in"].Fates["k"].SuspendedAtMs; got != want {
			t.Errorf("version %d: got %d, want %d", version, got, want)
		}
	}
}
