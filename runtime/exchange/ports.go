package exchange

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

type (
	// Message is a message with its properties and parts. The parts are in memory or in the spool.
	Message = adapterpb.Message
	// Link connects the exchange to a handler.
	Link = ports.Link
	// BatchCaller calls send ports with batches of requests, regardless of which node they run on.
	BatchCaller = ports.Caller
	// Ports sends messages through the send ports whose handlers run on this node.
	Ports = ports.Local
	// PortLimits configures a port on one node.
	PortLimits = ports.Limits
	// PortPolicy configures how a send port handles failed sends.
	PortPolicy = ports.Policy
	// PortState is the state of sending through one port, as seen by one exchange.
	PortState = ports.State
	// ClaimCheck configures what a port does with large messages.
	ClaimCheck = ports.ClaimCheck
	// Pipeline runs the processing steps of an endpoint.
	Pipeline = ports.Pipeline
	// Capabilities are the optional features of a send port.
	Capabilities = ports.Capabilities
	// Op is an operation of a send port.
	Op = ports.Op
	// Request is a call to a send port.
	Request = ports.Request
	// Reply is a send port's response to a Request.
	Reply = ports.Reply
	// Result is a Reply or an error.
	Result = ports.Result
	// AdapterError is an error returned by an adapter.
	AdapterError = ports.AdapterError
	// Spool is a size-limited directory for large content in transit.
	Spool = spool.Spool
)

// The operations of a send port. sdk/proto/adapter.proto has the contracts.
const (
	OpSend    = ports.OpSend
	OpProbe   = ports.OpProbe
	OpStage   = ports.OpStage
	OpPublish = ports.OpPublish
	OpAbort   = ports.OpAbort
	OpRelease = ports.OpRelease
	OpMark    = ports.OpMark
	OpCheck   = ports.OpCheck
	OpUnmark  = ports.OpUnmark
)

// ErrInterrupted marks an attempt whose handler or node stopped before replying, so the message
// may have arrived.
var ErrInterrupted = ports.ErrInterrupted

// NewPorts returns an empty Ports.
func NewPorts() *Ports { return ports.NewLocal() }

// OpenSpool empties the directory and returns the spool.
func OpenSpool(dir string, budget int64) (*Spool, error) { return spool.Open(dir, budget) }

// CallEach implements [BatchCaller].CallBatch with one concurrent call for each request.
func CallEach(batch []Request, call func(Request) (Reply, error)) []Result {
	return ports.CallEach(batch, call)
}

// CallRemote passes a request to a port on another node.
func CallRemote(ctx context.Context, client peerpb.PeerClient, t ownership.Tenure, r Request) (Reply, error) {
	return ports.CallRemote(ctx, client, t, r)
}

// Unreachable returns the error for a port that is temporarily unavailable within the cluster.
func Unreachable(format string, args ...any) error { return ports.Unreachable(format, args...) }

// ToWire converts an error for transmission to another node.
func ToWire(err error) *adapterpb.Error { return ports.ToWire(err) }
