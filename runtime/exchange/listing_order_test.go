package exchange

import (
	"strings"
	"testing"
	"time"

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
		for _, c := range []struct {
			age    time.Duration
			reason string
			stray  bool
		}{
			{time.Minute, "waiting for the done file", false},
			{time.Hour, "not the same for the required 1m0s yet", false},
			{time.Hour, "waiting for the done file", true},
		} {
			a1.Context["file.modified"] = time.Now().Add(-c.age).Format(time.RFC3339)
			leftOut := &adapterpb.LeftOut{Location: "in", Groups: []*adapterpb.LeftOut_Group{{Reason: c.reason, Count: 1}}}
			e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_LeftOut{LeftOut: leftOut}})
			list("b1", []*adapterpb.Item{a1}, a2)
			if got := backlogText(e); strings.Contains(got, "old and still not ready") != c.stray {
				t.Errorf("%+v: the status shows %q", c, got)
			}
		}
		list("b1 a1 a2", nil, a1, a2)
	})
}
