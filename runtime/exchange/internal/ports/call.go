package ports

import (
	"context"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Caller calls send ports, regardless of which node they run on.
type Caller interface {
	// Capabilities returns the features that a port currently supports.
	Capabilities(ctx context.Context, port string) Capabilities
	// CallBatch returns one result for each request, in the same order. The requests are for
	// different deliveries, may take effect in any order, and fail independently.
	CallBatch(ctx context.Context, t ownership.Tenure, batch []Request) []Result
}

// Result is the outcome of one Request. An *AdapterError comes from the adapter. After
// ErrInterrupted, the request may or may not have taken effect.
type Result struct {
	Reply Reply
	Err   error
}

// CallEach implements CallBatch with one concurrent call for each request.
func CallEach(batch []Request, call func(Request) (Reply, error)) []Result {
	results := make([]Result, len(batch))
	var wg sync.WaitGroup
	for i := 1; i < len(batch); i++ {
		wg.Go(func() { results[i] = batch[i].answered(call(batch[i])) })
	}
	if len(batch) > 0 {
		results[0] = batch[0].answered(call(batch[0]))
	}
	wg.Wait()
	return results
}

// Capabilities are the optional features of a send port.
type Capabilities struct {
	// Running is false if the port has no handler or its node did not respond.
	Running bool
	// Follows means that the port can stream content that is still being read.
	Follows bool
	// Stages means that the port can stage a message and publish it later.
	Stages bool
	// SharesMarkers and StagesAhead: see sdk.BatchStager and sdk.AheadStager.
	SharesMarkers, StagesAhead bool
	// ChecksConnection means that the port supports OpCheckConnection.
	ChecksConnection bool
}

func (c Capabilities) supports(o Op) bool {
	switch o {
	case OpSend, OpProbe:
		return true
	case OpMark, OpCheck, OpUnmark:
		return c.SharesMarkers
	case OpCheckConnection:
		return c.ChecksConnection
	default:
		return c.Stages
	}
}

// Op is an operation of a send port. sdk/proto/adapter.proto has the contracts.
type Op int

// The operations of a send port. Their values are sent between nodes.
const (
	OpSend Op = iota
	OpProbe
	OpStage
	OpPublish
	OpAbort
	OpRelease
	OpMark
	OpCheck
	OpUnmark
	OpCheckConnection
)

// Writes reports whether the operation transfers a message to the destination.
func (o Op) Writes() bool { return o == OpSend || o == OpStage }

// markActions has the operations on batch markers.
var markActions = map[Op]adapterpb.Mark_Action{OpMark: adapterpb.Mark_CREATE, OpCheck: adapterpb.Mark_CHECK, OpUnmark: adapterpb.Mark_REMOVE}

// NeedsContent reports whether the port reads the message's content.
func (o Op) NeedsContent() bool { return o.Writes() || o == OpProbe }

// Request is a call to a send port.
type Request struct {
	Op   Op
	Port string
	// Message contains no content for OpPublish, and only an ID and a marker for the later operations.
	Message *Message
	// Growth is the progress of content that is still being read, or nil.
	Growth *growing.Content
	// Receipt identifies a staged message. Repeated means that it may have been published.
	Receipt  string
	Repeated bool
	// WantsResponse asks for Reply.Response.
	WantsResponse bool
	// SenderWaits means that the response goes to a sender that is waiting.
	SenderWaits bool
	// ResponseRoom, if not nil, takes the body of a large response.
	ResponseRoom *spool.Reservation
	// Closing Withdraw cancels a request that is still waiting for a slot or for the rate
	// limiter. The request then has no effect.
	Withdraw <-chan struct{}
	// Through, if not nil, is the sender's view of the port. Pausing it withdraws the request too.
	Through *Port
	// Waiter, if not nil, should get the result as soon as it is known, so that a slow request does
	// not delay the rest of its batch.
	Waiter Waiter
}

// Waiter gets the result of one request before CallBatch returns. Answered must not block.
type Waiter interface{ Answered(Result) }

// answered passes the request's result to its Waiter, and returns it.
func (r *Request) answered(reply Reply, err error) Result {
	result := Result{Reply: reply, Err: err}
	if r.Waiter != nil {
		r.Waiter.Answered(result)
	}
	return result
}

// Reply is a send port's response to a Request.
type Reply struct {
	Arrival adapterpb.Arrival
	// Inferred means that the port deduced the arrival from indirect evidence, without seeing
	// the message.
	Inferred bool
	Receipt  string
	// Replaced is the name of an earlier message that this one overwrote, or "".
	Replaced string
	// Superseded means that the message was dropped instead, because Replaced has a newer one.
	Superseded bool
	// Written is the name that the message has at the destination, or "".
	Written string
	// Address is where the message went, and Answer is what the destination answered. Both may be "".
	Address, Answer string
	// Dropped lists the parts and properties that the destination does not get.
	Dropped []*adapterpb.Dropped
	// Response is the destination's response, or nil. It can come with an error.
	Response *adapterpb.Response
	// Destination is the [Limits.Destination] of the handler that answered.
	Destination uint64
}

// toAdapter returns the request in the adapter protocol.
func (r *Request) toAdapter(call uint64) *adapterpb.ToAdapter {
	m := &adapterpb.ToAdapter{}
	switch r.Op {
	case OpSend, OpStage:
		m.Kind = &adapterpb.ToAdapter_Send{Send: &adapterpb.Send{Call: call, Port: r.Port, Message: r.Message, Stage: r.Op == OpStage, WantsResponse: r.WantsResponse}}
		if s := m.GetSend(); r.ResponseRoom != nil {
			s.SenderWaits = r.SenderWaits
			s.ResponseDir = r.ResponseRoom.Dir()
			s.ResponseMax = maxResponse
		}
	case OpProbe:
		m.Kind = &adapterpb.ToAdapter_Probe{Probe: &adapterpb.Probe{Call: call, Port: r.Port, Message: r.Message}}
	case OpCheckConnection:
		m.Kind = &adapterpb.ToAdapter_Probe{Probe: &adapterpb.Probe{Call: call, Port: r.Port, ConnectionOnly: true}}
	case OpPublish:
		m.Kind = &adapterpb.ToAdapter_Publish{Publish: &adapterpb.Publish{Call: call, Port: r.Port, Message: r.Message, Receipt: r.Receipt, Repeated: r.Repeated}}
	case OpAbort:
		m.Kind = &adapterpb.ToAdapter_Abort{Abort: &adapterpb.Abort{Call: call, Port: r.Port, Receipt: r.Receipt}}
	case OpMark, OpCheck, OpUnmark:
		m.Kind = &adapterpb.ToAdapter_Mark{Mark: &adapterpb.Mark{Call: call, Port: r.Port, Action: markActions[r.Op], Marker: r.Message.GetStaging().GetMarker(), Receipt: r.Receipt}}
	case OpRelease:
		m.Kind = &adapterpb.ToAdapter_Release{Release: &adapterpb.Release{Call: call, Port: r.Port, Receipt: r.Receipt}}
	}
	return m
}

// replyOf converts an adapter's response to a Reply.
func replyOf(m *adapterpb.FromAdapter) (Reply, error) {
	if r := m.GetResolved(); r != nil {
		return Reply{
			Arrival: r.GetArrival(), Inferred: r.GetInferred(), Replaced: r.GetReplaced(), Superseded: r.GetSuperseded(),
			Written: r.GetWritten(), Address: r.GetAddress(), Answer: r.GetAnswer(),
		}, ErrorOf(r.GetError())
	}
	if p := m.GetProbed(); p != nil {
		return Reply{Arrival: p.GetArrival(), Written: p.GetWritten(), Address: p.GetAddress(), Answer: p.GetAnswer()}, ErrorOf(p.GetError())
	}
	s := m.GetSent()
	return Reply{
		Receipt: s.GetReceipt(), Replaced: s.GetReplaced(), Dropped: s.GetDropped(), Response: s.GetResponse(),
		Written: s.GetWritten(), Address: s.GetAddress(), Answer: s.GetAnswer(), Superseded: s.GetSuperseded(),
	}, ErrorOf(s.GetError())
}

// WithoutContent returns a message that shares everything with m except the content of its parts.
func WithoutContent(m *Message) *Message {
	head := ShallowCopy(m)
	head.Parts = nil
	for _, p := range m.GetParts() {
		head.Parts = append(head.Parts, &adapterpb.Part{
			Name: p.GetName(), ContentType: p.GetContentType(), Size: p.GetSize(), Sha256: p.GetSha256(), Growing: p.GetGrowing(),
		})
	}
	return head
}

// probesByChecksum reports whether the request is a probe for content that this node does not
// have; see sentOutput.
func (r *Request) probesByChecksum() bool {
	parts := r.Message.GetParts()
	return r.Op == OpProbe && len(parts) > 0 && parts[0].GetContent() == nil
}

// Link connects the exchange to a handler.
type Link interface {
	// Send sends a message to the handler. It fails if the handler has exited.
	Send(ctx context.Context, m *adapterpb.ToAdapter) error
	// Done is closed when the handler has exited.
	Done() <-chan struct{}
}
