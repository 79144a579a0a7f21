//nolint:staticcheck // This file exists to use the deprecated names.
package compat

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/node"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Code written for 5b3f638 that apidiff reports as broken although it compiles.
var (
	_ = node.Profile{Lease: 1, Raft: ledger.Timing{}}
	_ = exchange.Config{Tenure: exchange.Tenure{Group: "g", Incarnation: "i", Epoch: 1}, Delivery: (*node.Node)(nil)}
	_ = exchange.LocationState{Name: "in", State: "idle", Received: 1, InFlight: 1, InDoubt: 1, Suspended: 1, Held: 1, Settling: 1}
	_ = telemetry.Snapshot{
		Locations: []telemetry.LocationSample{{Name: "in", State: "idle", Received: 1, InFlight: 1, InDoubt: 1, Suspended: 1, Held: 1, Settling: 1}},
		Ports:     []telemetry.PortSample{{Name: "out", Sent: 1, Retrying: 1, Down: true}},
	}

	_ func(*exchange.Exchange) ([]exchange.LocationState, []exchange.PortState)                                                               = (*exchange.Exchange).States
	_ func(*exchange.Ports, context.Context, string, *exchange.Message, *exchange.Growth) error                                               = (*exchange.Ports).SendGrowing
	_ func(context.Context, peerpb.PeerClient, exchange.Tenure, string, *exchange.Message, *exchange.Growth, bool) (adapterpb.Arrival, error) = exchange.SendRemote
)
