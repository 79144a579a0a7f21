package node

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Node a has crashed after it stored some items, and before it recorded that. Node b has taken over.
func TestCopyOfADeliveredMessageIsNotReported(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, longLease, longLease)
	a, b := nodes[0], nodes[1]
	delivered := []string{tracking.Received, tracking.Routed, tracking.Sent, tracking.Settled}
	cases := []struct {
		record, key string
		steps       []string
	}{
		{"delivered", "order", delivered},
		{"another item", "invoice", delivered},
		{"not sent", "order", []string{tracking.Received, tracking.Routed}},
		{"discarded", "order", []string{tracking.Received, tracking.Routed, tracking.Suspended, tracking.Discarded}},
		{"no history", "order", nil},
	}
	for i, c := range cases {
		for _, kind := range c.steps {
			step := tracking.Entry{Message: idOf(i), Location: "in", Key: c.key, Kind: kind}
			if kind == tracking.Routed || kind == tracking.Sent {
				step.Port = "erp"
			}
			b.history.Note(step)
		}
	}
	// The delivered item is stored last, so all others are old enough to be checked with it.
	for i := len(cases) - 1; i >= 0; i-- {
		stored := kept.Copy{Record: cases[i].record, Message: idOf(i), Item: &adapterpb.Item{Key: "order"}, Content: &adapterpb.Content{}}
		if err := a.kept.Put(t.Context(), stored); err != nil {
			t.Fatal(err)
		}
	}
	until(t, "the delivered item is confirmed", func() bool { return a.kept.Unknown(0)["delivered"] == 0 })
	a.confirmDelivered(t.Context())
	for _, c := range cases[1:] {
		if a.report().Kept[c.record] != 1 {
			t.Errorf("%s: the copy is not reported", c.record)
		}
	}
}
