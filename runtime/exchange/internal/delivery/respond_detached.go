package delivery

import (
	"context"
	"errors"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// A detached response is stored as an item of its own, so that its message can be settled. It then takes the
// same steps as a result. Nodes before ledger version 8 know only this form, and settle_after: call keeps it.

// detachesResponses reports whether the responses to an item and its parts are detached.
func (c *Config) detachesResponses(item items.Candidate) bool {
	if c.SettleAfter != "" {
		return c.SettleAfter == "call"
	}
	// Existing flows may rely on an early answer, or update their own row at the end of the chain.
	senderWaits := c.ReplyFrom != "" || item.Item.GetRequest() != nil && !c.StoresFirst
	marksRow := item.Item.GetMutable() && item.Item.GetRecord() == ""
	return senderWaits || marksRow
}

// isDetached reports whether the response that a send has just received is detached.
func (f *fanOut) isDetached(s *portSend) bool {
	switch {
	case f.fate.store.Version() < ledger.VersionOfResults:
		return true
	case f.responses.resultAt(s.port) != nil:
		return false
	case f.cfg.Shared && !s.wasLookup(): // any node may continue the item, but only this one would have the response
		return true
	}
	return f.detaches
}

// detach stores a response as a new item of the location, and queues it.
func (p *responses) detach(ctx context.Context, port string, response *kept.Copy) error {
	if guard, ok := p.journal.to.Loops.(responseGuard); ok {
		guard.Responded(p.journal.sourceItem.GetContext(), port, p.journal.id)
	}
	isCall := response.Item.Context[itemcontext.ResponseCall] != ""
	response.Item.Key = items.ResendKeyPrefix + response.Message
	response.MayInline = isCall // older releases cannot deliver a call anyway
	err := p.storeResponse(ctx, *response, p.store.Add)
	if errors.Is(err, kept.ErrTooLarge) && ctx.Err() == nil {
		return p.lost(ctx, port, err.Error(), isCall)
	}
	if err == nil {
		p.recordResponse(port)
	}
	return err
}
