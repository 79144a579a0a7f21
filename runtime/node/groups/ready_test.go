package groups

import (
	"context"
	"errors"
	"log/slog"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/addresses"
	"github.com/fairlead-io/fairlead/runtime/node/internal/chains"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

func TestHostReady(t *testing.T) {
	d := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{
		"orders":   {Host: "web", Adapter: "http", Enabled: true},
		"disabled": {Host: "files", Adapter: "http"},
		"inbox":    {Host: "files", Adapter: "file", Enabled: true},
	}}
	for _, c := range []struct {
		group, host                     string
		draining, nodeDraining, leaving bool
		want                            error
	}{
		{group: "edi", host: "web", want: errNotListening},
		{group: ownership.Local, host: "web", want: errNotListening},
		{group: ownership.Local, host: "files"},
		{group: ownership.Local, host: "files", nodeDraining: true, want: errHostDraining},
		{group: ownership.Local, host: "files", leaving: true, want: errHostDraining},
		{group: "edi", host: "files", nodeDraining: true, leaving: true}, // it serves until it moves
		{group: "edi", host: "files", draining: true, want: errHostDraining},
	} {
		g := &group{Groups: New(Config{}), ctx: t.Context(), tenure: ownership.Tenure{Group: c.group}}
		g.draining.Store(c.draining)
		if c.leaving {
			g.StopSharing(t.Context())
		}
		p := newPlan(&planning.Group{}, 0) // without the locations
		p.listeners, p.nodeDraining = listenersOf(d, func(adapter string) bool { return adapter == "http" }), c.nodeDraining
		if got := g.hostReady(c.host, p); !errors.Is(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

// claimedElsewhere is a replica in which another node has the address, so no interface is touched.
type claimedElsewhere string

func (ip claimedElsewhere) View(view func(*pb.State)) {
	view(&pb.State{Addresses: map[string]*pb.AddressClaim{string(ip): {Node: "other", Incarnation: "other"}}})
}
func (claimedElsewhere) Changes() (<-chan struct{}, func()) { return nil, func() {} }

func TestAnAddressStaysUntilTheChangedEndpointsHaveStopped(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		const ip = "192.0.2.50"
		g := &group{plan: planWith("", 0), chains: chains.New(chains.Config{})}
		defer g.chains.Close()
		g.addresses = addresses.New(addresses.Config{Replica: claimedElsewhere(ip)}).NewSet(t.Context(), "self", nil, slog.New(slog.DiscardHandler))
		g.addresses.Update([]config.Address{{IP: ip}})
		g.planning, g.cancelPlanning = context.WithCancel(t.Context())
		g.cancelPlanning() // a drain leaves the endpoints for run to stop
		next := planWith("a", 0)
		next.Fingerprint = "changed"
		g.apply(next)
		if len(g.addresses.Status()) != 1 {
			t.Error("the address was removed before its listener stopped")
		}
	})
}
