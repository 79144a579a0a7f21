package exchange

import (
	"testing"
	"testing/synctest"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestItemKeepsFormerKeyAcrossUpgrade(t *testing.T) {
	current := offerOf("one#digest", 3).GetOffer().GetItem()
	upgraded := &adapterpb.Offer{Location: "in", Item: current, FormerKey: "one"}
	fresh := &adapterpb.Offer{Location: "in", Item: current, FormerKey: "one", Fresh: true}
	former := offerOf("one", 3).GetOffer()
	for name, c := range map[string]struct {
		offers []*adapterpb.Offer
		want   int
	}{
		"redelivered after the upgrade":   {offers: []*adapterpb.Offer{former, upgraded}, want: 1},
		"another item has the former key": {offers: []*adapterpb.Offer{former, fresh}, want: 2},
		"the former key is unknown":       {offers: []*adapterpb.Offer{upgraded, former}, want: 2},
		"both keys are known":             {offers: []*adapterpb.Offer{fresh, former, upgraded}, want: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one", "one#digest")
				e, s := w.owner(map[string]PortPolicy{"out": {}})
				defer e.Close()
				waitIdle()
				for _, o := range c.offers {
					e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: o}})
					waitIdle()
				}
				w.mu.Lock()
				defer w.mu.Unlock()
				if got := len(w.arrived["out"]); got != c.want {
					t.Errorf("%d messages arrived, want %d", got, c.want)
				}
			})
		})
	}
}
