package ledger

import (
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func founded(t *testing.T) (m *Machine, next func(*pb.Command) (Entry, error)) {
	t.Helper()
	m = running(t)
	next = func(c *pb.Command) (Entry, error) { return m.applyEntry(m.State().GetIndex()+2, c) } // raft has entries of its own
	e, err := next(&pb.Command{Kind: &pb.Command_Found{Found: &pb.Found{ClusterId: "c"}}})
	if err != nil || e.Cluster != "c" || e.After != 0 || len(e.Events) != 1 {
		t.Fatalf("the first entry is %+v, %v", e, err)
	}
	return m, next
}

func withRecord(c *pb.Command) *pb.Command {
	c.Journal = [][]byte{[]byte("record")}
	if batch := c.GetFates(); batch != nil {
		batch.Journaled = true
	}
	return c
}

func TestOnlyAcceptedCommandsPassTheirRecordsOn(t *testing.T) {
	m, next := founded(t)
	whole, err := Encode(withRecord(fates("g", "a1", 1, deliveredTo("k", "q"))))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		command *pb.Command
		records int
	}{
		"delivery":     {withRecord(fates("g", "a1", 1, deliveredTo("k", "p"))), 1},
		"fenced":       {withRecord(fates("g", "a1", 7, deliveredTo("k", "p"))), 0},
		"records only": {withRecord(&pb.Command{}), 1},
		"in pieces":    {&pb.Command{Kind: &pb.Command_Piece{Piece: &pb.Piece{Command: "x", Data: whole, Last: true}}}, 1},
	} {
		before := m.State().GetIndex()
		e, _ := next(c.command)
		if len(e.Records) != c.records || e.After != before || e.Index != before+2 || e.Partial {
			t.Errorf("%s: got %+v", name, e)
		}
	}
}

func TestRecordsDoNotChangeTheState(t *testing.T) {
	plain, journaled := running(t), running(t)
	do(t, plain, fates("g", "a1", 1, deliveredTo("k", "p")))
	do(t, journaled, withRecord(fates("g", "a1", 1, deliveredTo("k", "p"))))
	if bytesOf(t, plain) != bytesOf(t, journaled) {
		t.Error("the states differ")
	}
}

func TestEntryHasOnlyTheDiscardsThatTookEffect(t *testing.T) {
	_, next := founded(t)
	discard := orderOf(pb.OrderItems_DISCARD, "k", "m1", "")
	for i, c := range []*pb.Command{discard, fates("g", "a1", 1, suspended("k", "bad")), discard, discard} {
		e, err := next(c)
		if decided := len(e.Decided) == 1; err != nil || decided != (i == 2) {
			t.Errorf("command %d: got %+v, %v", i, e, err)
		}
	}
}

func TestEntriesArePartialWhileAnEarlierReleaseMayDeliver(t *testing.T) {
	_, next := founded(t)
	old := func(node, role string) *pb.Command {
		c := register(node, node+"1")
		c.GetRegister().Session.Version = "0.7.0-dev"
		c.GetRegister().Session.Role = role
		return c
	}
	for i, step := range []struct {
		command *pb.Command
		partial bool
	}{
		{fates("g", "a1", 1, deliveredTo("k", "p")), true}, // without the flag
		{fates("g", "a1", 1), false},
		{old("w", "witness"), false},
		{old("c", ""), false},
		{grant("c1"), true},
		{leave("c1"), true},
		{grant("a1"), false},
	} {
		if e, err := next(step.command); err != nil || e.Partial != step.partial {
			t.Errorf("command %d: got %+v, %v", i, e, err)
		}
	}
}

func TestFirstEntryAfterARestoreHasItsEvent(t *testing.T) {
	m, next := founded(t)
	m.restore(Restored{Node: "a"})
	for _, want := range []int{1, 0} {
		if e, _ := next(&pb.Command{}); len(e.Events) != want || want == 1 && e.Events[0].GetKind() != "cluster-restored" {
			t.Errorf("got %v, want %d events", e.Events, want)
		}
	}
}

func TestDecisionHasItsActorOnceEveryNodeStoresIt(t *testing.T) {
	for version, want := range map[string]string{"0.8.0-dev": "", "0.9.0-dev": "ada on a"} {
		_, next := founded(t)
		join := register("z", "z1")
		join.GetRegister().Session.Version = version
		discard := orderOf(pb.OrderItems_DISCARD, "k", "m1", "")
		discard.By = "ada on a"
		for _, c := range []*pb.Command{join, fates("g", "a1", 1, suspended("k", "bad"))} {
			if _, err := next(c); err != nil {
				t.Fatal(err)
			}
		}
		if e, err := next(discard); err != nil || len(e.Decided) != 1 || e.Decided[0].By != want || e.Decided[0].BasicJournal != (want == "") {
			t.Errorf("with a node of %s: got %+v, %v", version, e.Decided, err)
		}
	}
}
