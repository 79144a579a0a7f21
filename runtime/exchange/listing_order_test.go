package exchange

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestHeldBackItemBlocksItsLane(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		item := func(name string) *adapterpb.Item {
			w.items[name] = name
			return &adapterpb.Item{Key: name, Size: 2, Context: map[string]string{"lane": name[:1]}}
		}
		a1, a2, b1 := item("a1"), item("a2"), item("b1")
		w.location = func(l *Location) {
			l.Ordered, l.Lane = true, func(p map[string]string) (string, error) { return p["lane"], nil }
		}
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		list := func(want string, held []*adapterpb.Item, ready ...*adapterpb.Item) {
			t.Helper()
			l := &adapterpb.Listing{Location: "in", Final: true, HeldBack: held, Items: ready}
			e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: l}})
			waitIdle()
			if got := strings.Join(w.contents("out"), " "); got != want {
				t.Errorf("delivered %q, want %q", got, want)
			}
		}
		list("b1", []*adapterpb.Item{a1}, a2, b1)
		if left := ask(e.receivers.get("in").intake, (*intake.Machine).Status).Left; len(left) != 1 || !strings.Contains(left[0].Reason, "behind a1") {
			t.Errorf("the status shows %v, want a2 behind a1", left)
		}
		list("b1 a1 a2", nil, a1, a2)
	})
}
