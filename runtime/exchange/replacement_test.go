package exchange

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestReplacementOfPartlyDeliveredFileIsSuspended(t *testing.T) {
	for _, command := range []pb.OrderItems_Order{pb.OrderItems_NONE, pb.OrderItems_RESUME, pb.OrderItems_DISCARD} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.useSteps(func(l *Location) { l.SkipBadParts = true }, splitting(","), rejecting("bad"))
			offer := func(key, path, content string) {
				w.items = map[string]string{key: content}
				e, s := w.owner(map[string]PortPolicy{"out": {}})
				defer e.Close()
				e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: &adapterpb.Listing{
					Location: "in", Final: true, Items: []*adapterpb.Item{{Key: key, Context: map[string]string{"file.path": path}}},
				}}})
				waitIdle()
			}
			offer("old", "/pay.csv", "a,bad")
			if command != pb.OrderItems_NONE {
				w.commandWithoutRefresh(command, "", "old")
			}
			offer("one", "/pay.csv", "a,b")
			w.wantSuspended("of which 1 of 2 parts are finished")
			offer("rest", "/rest.csv", "c")
			w.want("before the resume", "out", "a", "c")
			w.resume("")
			offer("one", "/pay.csv", "a,b")
			if w.want("after the resume", "out", "a", "a", "b", "c"); w.events("possible-duplicate") != 1 {
				t.Errorf("%v: the duplicate was not reported", command)
			}
		})
	}
}

func TestReplacementIsRecognizedOnAnotherNode(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newSharedWorld(t)
		w.useSteps(func(l *Location) { l.SkipBadParts = true }, splitting(","), rejecting("bad"))
		w.items["old"], w.items["one"] = "a,bad", "a,b"
		for _, key := range []string{"old", "one"} {
			m := w.join("node-"+key, PortPolicy{})
			m.e.Handle(m, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: &adapterpb.Listing{
				Location: "in", Final: true, Items: []*adapterpb.Item{{Key: key, Context: map[string]string{"file.path": "/pay.csv"}}},
			}}})
			waitIdle()
		}
		if w.want("", "out", "a"); w.fate("one") != pb.Fate_SUSPENDED {
			t.Errorf("the replacement is %v, want it suspended", w.fate("one"))
		}
	})
}
