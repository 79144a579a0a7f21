package exchange

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/growing"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// PortCaller calls send ports, regardless of which node they run on.
type PortCaller interface {
	// Abilities returns the features that a port currently supports.
	Abilities(ctx context.Context, port string) Abilities
	// Call returns the port's reply. An *AdapterError comes from the adapter. After
	// ErrInterrupted, the call may or may not have taken effect.
	Call(ctx context.Context, t ownership.Tenure, r Request) (Reply, error)
}

// Abilities are the optional features of a send port.
type Abilities struct {
	// Running is false if the port has no handler or its node did not respond.
	Running bool
	// Follows means that the port can stream content that is still being read.
	Follows bool
	// Stages means that the port can stage a message and publish it later.
	Stages bool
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
)

// writes reports whether the operation transfers a message to the destination.
func (o Op) writes() bool { return o == OpSend || o == OpStage }

// needsContent reports whether the port reads the message's content.
func (o Op) needsContent() bool { return o.writes() || o == OpProbe }

// Request is a call to a send port.
type Request struct {
	Op   Op
	Port string
	// Message contains only an ID for OpAbort and OpRelease, and no content for OpPublish.
	Message *Message
	// Growth is the progress of content that is still being read, or nil.
	Growth *growing.Content
	// Receipt identifies a staged message. Repeated means that it may have been published.
	Receipt  string
	Repeated bool
	// WantsResponse asks for Reply.Response.
	WantsResponse bool
	// Closing Withdraw cancels a request that is still waiting for a slot or for the rate
	// limiter. The request then has no effect.
	Withdraw <-chan struct{}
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
	// Dropped lists the parts and properties that the destination does not get.
	Dropped []*adapterpb.Dropped
	// Response is the destination's response, or nil. It can come with a permanent error.
	Response *adapterpb.Response
	// Destination is the [PortLimits.Destination] of the handler that answered.
	Destination uint64
}

// toAdapter returns the request in the adapter protocol.
func (r *Request) toAdapter(call uint64) *adapterpb.ToAdapter {
	m := &adapterpb.ToAdapter{}
	switch r.Op {
	case OpSend, OpStage:
		m.Kind = &adapterpb.ToAdapter_Send{Send: &adapterpb.Send{Call: call, Port: r.Port, Message: r.Message, Stage: r.Op == OpStage, WantsResponse: r.WantsResponse}}
	case OpProbe:
		m.Kind = &adapterpb.ToAdapter_Probe{Probe: &adapterpb.Probe{Call: call, Port: r.Port, Message: r.Message}}
	case OpPublish:
		m.Kind = &adapterpb.ToAdapter_Publish{Publish: &adapterpb.Publish{Call: call, Port: r.Port, Message: r.Message, Receipt: r.Receipt, Repeated: r.Repeated}}
	case OpAbort:
		m.Kind = &adapterpb.ToAdapter_Abort{Abort: &adapterpb.Abort{Call: call, Port: r.Port, Receipt: r.Receipt}}
	case OpRelease:
		m.Kind = &adapterpb.ToAdapter_Release{Release: &adapterpb.Release{Call: call, Port: r.Port, Receipt: r.Receipt}}
	}
	return m
}

// replyOf converts an adapter's response to a Reply.
func replyOf(m *adapterpb.FromAdapter) (Reply, error) {
	if r := m.GetResolved(); r != nil {
		return Reply{Arrival: r.GetArrival(), Inferred: r.GetInferred(), Replaced: r.GetReplaced()}, errorOf(r.GetError())
	}
	if p := m.GetProbed(); p != nil {
		return Reply{Arrival: p.GetArrival()}, errorOf(p.GetError())
	}
	s := m.GetSent()
	return Reply{Receipt: s.GetReceipt(), Replaced: s.GetReplaced(), Dropped: s.GetDropped(), Response: s.GetResponse()}, errorOf(s.GetError())
}

// withoutContent returns a message that shares everything with m except the content of its parts.
func withoutContent(m *Message) *Message {
	head := shallowCopy(m)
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
