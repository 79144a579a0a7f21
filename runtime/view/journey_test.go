package view

import (
	"context"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

func TestJourneyCrossesAnEmbeddedQueue(t *testing.T) {
	const (
		sender = "0199a0b0-0000-7000-8000-000000000001"
		reader = "0199a0b0-0000-7000-8000-000000000002"
		forged = "0199a0b0-0000-7000-8000-000000000003"
	)
	v := viewOfHistory(t, openHistory(t))
	v.cfg.QueueReaders = func() func(string) []string {
		return func(port string) []string { return map[string][]string{"shop.queue": {"erp.orders"}}[port] }
	}
	queued := map[string]string{itemcontext.QueuedAs: sender}
	for _, e := range []tracking.Entry{
		{Message: sender, Location: "shop.in", Kind: tracking.Received},
		{Message: sender, Location: "shop.in", Kind: tracking.Sent, Port: "shop.queue"},
		{Message: reader, Location: "erp.orders", Kind: tracking.Received, Context: queued},
		{Message: forged, Location: "erp.other", Kind: tracking.Received, Context: queued},
	} {
		v.cfg.History.Note(e)
	}
	show := func(ctx context.Context, id string) *api.Message {
		m, err := v.Message(ctx, id)
		check(t, err)
		v.AddJourney(ctx, m)
		return m
	}
	if m := show(t.Context(), sender); len(m.Journey) != 3 || !slices.Equal(m.Ports[0].PickedUpAs, []string{reader}) {
		t.Errorf("the sender: got %+v", m)
	}
	if m := show(t.Context(), reader); len(m.Journey) != 3 || m.QueuedAs != sender {
		t.Errorf("the reader: got %+v", m)
	}
	if m := show(t.Context(), forged); m.Journey != nil || m.QueuedAs != "" {
		t.Errorf("a message of another queue: got %+v", m)
	}
	limited := api.WithPrincipal(t.Context(), &api.Principal{Name: "erp", Applications: []string{"erp:view"}})
	if m := show(limited, reader); m.Journey != nil || m.QueuedAs != "" {
		t.Errorf("a user of one application: got %+v", m)
	}
}
