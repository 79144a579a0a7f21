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
	link Link // nil: the location has had no handler yet
	// pushed means that the source offers its items instead of listing them.
	pushed bool
	// connected is when the handler last connected to the source; zero: it is not connected.
	connected time.Time
}

func (h *handlerLink) pollRequest() *adapterpb.ToAdapter {
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Poll{Poll: &adapterpb.Poll{Location: h.loc.Name}}}
}

// say sends the handler a message that has no answer. If the handler has ended, the next one is
// told the same.
func (h *handlerLink) say(ctx context.Context, m *adapterpb.ToAdapter) {
	h.mu.Lock()
	link := h.link
	h.mu.Unlock()
	if link == nil {
		return
	}
	if err := link.Send(ctx, m); err != nil && ctx.Err() == nil {
		h.log.Warn("the handler could not be told", "what", fmt.Sprintf("%T", m.GetKind()), "error", err)
	}
}
