package ports

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// StartSend never starts a send.
//
// Deprecated: Use [Local.Call].
func (p *Local) StartSend(string, *Message, func(error)) (started bool) { return false }

// Follows reports whether the port runs here and supports growing content.
//
// Deprecated: Use [Local.Capabilities].
func (p *Local) Follows(name string) bool { return p.Capabilities(name).Follows }

// Send sends a message through a port on this node.
//
// Deprecated: Use [Local.Call].
func (p *Local) Send(ctx context.Context, name string, m *Message) error {
	return p.SendGrowing(ctx, name, m, nil)
}

// SendGrowing is like Send, but the message's content is still being read at its source.
//
// Deprecated: Use [Local.Call].
func (p *Local) SendGrowing(ctx context.Context, name string, m *Message, g *growing.Content) error {
	_, err := p.Call(ctx, Request{Port: name, Message: m, Growth: g})
	return err
}

// Probe asks a port on this node whether the message has arrived.
//
// Deprecated: Use [Local.Call].
func (p *Local) Probe(ctx context.Context, name string, m *Message) (adapterpb.Arrival, error) {
	reply, err := p.Call(ctx, Request{Op: OpProbe, Port: name, Message: m})
	return reply.Arrival, err
}

// Abilities returns what a port on this node supports.
//
// Deprecated: Use [Local.Capabilities].
func (p *Local) Abilities(name string) Capabilities { return p.Capabilities(name) }
