package ledger

import (
	"errors"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// sharedLedger is a machine with the nodes a and b, and a shared location "in".
type sharedLedger struct {
	*Machine
	t *testing.T
}

func newSharedLedger(t *testing.T) sharedLedger {
	l := sharedLedger{NewMachine(), t}
	l.must(l.run(&pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: MachineVersion}}}))
	for _, id := range []string{"a", "b"} {
		l.must(l.run(&pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{Session: &pb.Session{Incarnation: id, Node: id, Machine: MachineVersion}}}}))
	}
	l.deployAs("in", Shared)
	return l
}

func (l sharedLedger) run(c *pb.Command) error { return l.Apply(l.s.Index+1, c) }

func (l sharedLedger) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l sharedLedger) refuses(err, want error, what string) {
	l.t.Helper()
	if !errors.Is(err, want) {
		l.t.Errorf("%s: got %v, want %v", what, err, want)
	}
}

func (l sharedLedger) deployAs(location, group string) {
	l.must(l.run(&pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{
		Version: l.version() + 1, Groups: []string{"g"}, Locations: map[string]string{location: group},
		Sources: map[string]*pb.Source{location: {Identity: "the source"}},
	}}}))
}

func (l sharedLedger) change(node string, token uint64, c *pb.FateChange) error {
	c.Location, c.Key, c.Token = "in", "k", token
	return l.run(&pb.Command{Kind: &pb.Command_Fates{Fates: &pb.FateBatch{Incarnation: node, Changes: []*pb.FateChange{c}}}})
}

// locking changes the item's lock, and returns the node that has it then.
func (l sharedLedger) locking(node string, token uint64, what pb.Locking) string {
	l.must(l.change(node, token, &pb.FateChange{Change: &pb.FateChange_Locking{Locking: what}}))
	return LockOf(l.s, "in", "k").GetIncarnation()
}

func (l sharedLedger) intend(node string, token uint64) error {
	return l.change(node, token, &pb.FateChange{Change: &pb.FateChange_Intend{Intend: &pb.Intend{MessageId: "m", Ports: []string{"out"}}}})
}

func (l sharedLedger) forget(node string, token uint64) error {
	return l.change(node, token, &pb.FateChange{Change: &pb.FateChange_Forget{Forget: &pb.Forget{}}})
}

func (l sharedLedger) kill(node string) {
	l.must(l.run(&pb.Command{Kind: &pb.Command_Expire{Expire: &pb.Expire{Incarnation: node}}}))
}

func TestSharedItemsAreFencedByTheirLocks(t *testing.T) {
	l := newSharedLedger(t)
	l.refuses(l.intend("a", 0), ErrIllegal, "an intent without a lock")
	if l.locking("a", 1, pb.Locking_LOCK) != "a" || l.locking("b", 2, pb.Locking_LOCK) != "a" || l.locking("b", 1, pb.Locking_UNLOCK) != "a" {
		t.Fatal("a does not have the lock")
	}
	l.refuses(l.intend("b", 1), ErrIllegal, "an intent under another node's lock")
	l.must(l.intend("a", 1))
	l.refuses(l.forget("a", 0), ErrIllegal, "the janitor's change to a locked item")

	l.locking("a", 3, pb.Locking_LOCK)
	if l.locking("a", 1, pb.Locking_UNLOCK) != "a" {
		t.Error("a late release has ended a later lock")
	}
	l.refuses(l.forget("a", 1), ErrIllegal, "a late change")
	l.locking("a", 3, pb.Locking_UNLOCK)
	l.locking("b", 0, pb.Locking_INHERIT)
	l.refuses(l.forget("b", 0), ErrIllegal, "a change to a live lock holder's fate")

	l.locking("a", 4, pb.Locking_LOCK)
	l.kill("a")
	l.refuses(l.intend("a", 4), ErrFenced, "a change by an ended session")
	l.locking("b", 0, pb.Locking_INHERIT)
	l.must(l.forget("b", 0))
	if len(l.s.Locks) != 0 || len(l.s.Locations) != 0 {
		t.Errorf("locks %v and fates %v remain", l.s.Locks, l.s.Locations)
	}
}

func TestASharedLocationPassesToAGroupOnceItHasNoLocks(t *testing.T) {
	for _, name := range []string{"in", "renamed"} {
		for how, release := range map[string]func(sharedLedger){
			"release": func(l sharedLedger) { l.locking("a", 1, pb.Locking_UNLOCK) },
			"death":   func(l sharedLedger) { l.kill("a") },
		} {
			l := newSharedLedger(t)
			l.locking("a", 1, pb.Locking_LOCK)
			l.deployAs(name, "g")
			l.must(l.intend("a", 1))
			if got := l.s.Holders[name]; got != Shared {
				t.Errorf("%s: held by %q while an item is locked", name, got)
			}
			release(l)
			if l.s.Holders[name] != "g" || l.locking("b", 2, pb.Locking_LOCK) != "" {
				t.Errorf("%s, after the lock's %s: holders %v, locks %v", name, how, l.s.Holders, l.s.Locks)
			}
		}
	}
}

func TestALocationIsSharedOnlyOnceItsGroupHasYielded(t *testing.T) {
	l := newSharedLedger(t)
	l.deployAs("in", "g")
	g := l.s.Groups["g"]
	l.must(l.run(&pb.Command{Kind: &pb.Command_Assign{Assign: &pb.Assign{Placements: []*pb.Placement{{Group: "g", Node: "a", Incarnation: "a", Epoch: g.Epoch}}}}}))
	l.deployAs("in", Shared)
	if l.locking("b", 1, pb.Locking_LOCK) != "" {
		t.Error("an item was locked while the group still ran the location")
	}
	l.must(l.run(&pb.Command{Kind: &pb.Command_Yield{Yield: &pb.Yield{Group: "g", Incarnation: "a", Epoch: g.Epoch, Version: l.version()}}}))
	if l.locking("b", 2, pb.Locking_LOCK) != "b" {
		t.Error("no item can be locked after the group has yielded")
	}
}

func TestAFateDoesNotStayWithAKeeperThatCannotWorkOnIt(t *testing.T) {
	l := newSharedLedger(t)
	witness := &pb.Session{Incarnation: "w", Node: "w", Role: "witness", Machine: MachineVersion}
	l.must(l.run(&pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{Session: witness}}}))
	for _, c := range []struct {
		lockHolder string
		recall     bool
		want       string
	}{{"w", false, "b"}, {"a", false, "a"}, {"a", true, "b"}} {
		l.setFate("in", "k", &pb.Fate{State: pb.Fate_INTENDED, Epoch: KeeperID(l.s, c.lockHolder), Recall: c.recall})
		l.locking("b", 0, pb.Locking_INHERIT)
		if got := Keepers(l.s)[l.s.Locations["in"].GetFates()["k"].GetEpoch()]; got != c.want {
			t.Errorf("%+v: the last lock holder is %q", c, got)
		}
	}
}
