//nolint:staticcheck // This file exists to use the deprecated names.
package compat

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/node"
	"github.com/fairlead-io/fairlead/runtime/node/groups"
	"github.com/fairlead-io/fairlead/runtime/node/orders"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	"github.com/fairlead-io/fairlead/runtime/node/succession"
	"github.com/fairlead-io/fairlead/runtime/signin"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	"github.com/fairlead-io/fairlead/runtime/view"
	"github.com/fairlead-io/fairlead/runtime/web"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Code written for 0.1.0 still compiles, although its types have moved.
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

// The same for types that were renamed after 0.2.0.
var (
	_ = groups.Config{Succession: &succession.Succession{}}
	_ = orders.Config{Succession: &succession.Succession{}}
	_ = processes.Config{Succession: &succession.Succession{}}

	_ = []func(*node.Node, context.Context, api.MessageOrder) (*api.OrderReply, error){(*node.Node).DiscardMessages, (*node.Node).ResumeMessages}
	_ = []func(*orders.Orders, context.Context, api.MessageOrder) (*api.OrderReply, error){(*orders.Orders).DiscardMessages, (*orders.Orders).ResumeMessages}

	_ func(*groups.Groups, context.Context, string, string, int) (*exchange.Looked, error)             = (*groups.Groups).Look
	_ func(*signin.People, context.Context, string) (*api.Holder, error)                               = (*signin.People).Holder
	_ func(*view.View, context.Context, api.MessageOrder) ([]api.Message, []api.SkippedMessage, error) = (*view.View).Selected
	_ func(web.Backend, *slog.Logger, *signin.People) (map[string]http.HandlerFunc, error)             = web.New
)
