package exchange

import (
	"context"
	"fmt"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// handlerLink is a location's connection to its handler, and through it to the source.
type handlerLink struct {
	*receiver
	link Link // nil until the first handler attaches
	// pushed means that the source offers its items instead of listing them.
	pushed bool
	// connected is when the handler last connected to the source, or zero while it is disconnected.
	connected time.Time
}

func (h *handlerLink) pollRequest() *adapterpb.ToAdapter {
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Poll{Poll: &adapterpb.Poll{Location: h.loc.Name}}}
}

// notify sends the handler a message that needs no reply. If the handler has exited, its
// replacement gets the same message.
func (h *handlerLink) notify(ctx context.Context, m *adapterpb.ToAdapter) {
	h.mu.Lock()
	link := h.link
	h.mu.Unlock()
	if link == nil {
		return
	}
	if err := link.Send(ctx, m); err != nil && ctx.Err() == nil {
		h.log.Warn("cannot send request to the handler", "what", fmt.Sprintf("%T", m.GetKind()), "error", err)
	}
}
