package delivery

import (
	"context"
	"errors"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
)

// A detached response is stored as an item of its own, so that its message can be settled. It then takes the
// same steps as a result. Package settling decides which responses are detached.

// detaches reports whether the message's lookups, or its other calls, have detached responses.
func (f *fanOut) detaches(lookup bool) bool {
	r := f.settling
	r.Lookup = lookup
	return r.IsDetached()
}

// isDetached reports whether the response that a send has just received is detached. A chain that has
// begun keeps its form.
func (f *fanOut) isDetached(s *portSend) bool {
	return f.responses.resultAt(s.port) == nil && f.detaches(s.wasLookup())
}

// detach stores a response as a new item of the location, and queues it.
func (p *responses) detach(ctx context.Context, port string, response *kept.Copy) error {
	if guard := p.recorder.to.Loops; guard != nil {
		guard.Responded(p.recorder.sourceItem.GetContext(), port, p.recorder.id)
	}
	isCall := response.Item.Context[itemcontext.ResponseCall] != ""
	response.Item.Key = items.ResendKeyPrefix + response.Message
	response.MayInline = isCall
	err := p.storeResponse(ctx, *response, p.store.Add)
	if errors.Is(err, kept.ErrTooLarge) && ctx.Err() == nil {
		return p.lost(ctx, port, err.Error(), isCall)
	}
	if err == nil {
		p.recordResponse(port)
	}
	return err
}
