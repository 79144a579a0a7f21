package membership

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestCloneIsReportedWhileItRuns(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for several probes")
	}
	t.Parallel()
	a := gossip(t, Config{Node: "a"})
	b := gossip(t, Config{Node: "b", Join: []string{a.Address()}})
	sees(t, a, "b", "alive", in(Alive))
	clone := gossip(t, Config{Node: "b", Join: []string{a.Address()}})
	want := Clone{Name: "b", Addresses: [2]string{min(b.Address(), clone.Address()), max(b.Address(), clone.Address())}}
	await.Until(t, "a reports the clone", func() bool {
		got := a.Clones()
		return len(got) == 1 && got[0] == want
	})
	crash(t, clone)
	await.Until(t, "a forgets the clone", func() bool { return len(a.Clones()) == 0 })
}

func TestNodeWithANewAddressIsNotAClone(t *testing.T) {
	m := &Membership{}
	m.conflicts.add("b", "127.0.0.1:1", "127.0.0.1:2")
	for range maxCloneMisses {
		for key := range m.conflicts.snapshot() {
			m.conflicts.record(key, false)
		}
		if got := m.Clones(); len(got) > 0 {
			t.Fatalf("clones are %v, although the old address does not answer", got)
		}
	}
	if left := m.conflicts.snapshot(); len(left) > 0 {
		t.Errorf("%v is still probed", left)
	}
}
