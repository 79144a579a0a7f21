package exchange

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// droppingPort is a destination that cannot carry one header.
type droppingPort struct{ *world }

func (p droppingPort) Call(ctx context.Context, t ownership.Tenure, r Request) (Reply, error) {
	reply, err := p.world.Call(ctx, t, r)
	reply.Dropped = []*adapterpb.Dropped{{Name: "header CC", Reason: "it routes"}}
	return reply, err
}

func TestHistoryRecordsDroppedParts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.configure = func(cfg *Config) {
			cfg.BatchCaller = singleCaller{droppingPort{w}}
		}
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		offer := offerOf("one", 0)
		offer.GetOffer().Content = &adapterpb.Content{
			Parts: []*adapterpb.Part{{}}, Dropped: []*adapterpb.Dropped{{Name: "logo.png", Reason: "inline image"}},
		}
		e.Handle(s, offer)
		waitIdle()
		if got, want := w.eventTexts("dropped"), []string{"logo.png: inline image", "header CC: it routes"}; !slices.Equal(got, want) {
			t.Errorf("dropped %q, want %q", got, want)
		}
	})
}
