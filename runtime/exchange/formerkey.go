package exchange

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// askForFormerKeyLocked asks the source to offer an item again under the key that earlier
// versions of its adapter used, if the new key could duplicate the item. It reports whether it
// asked.
func (p *dispatcher) askForFormerKeyLocked(o *adapterpb.Offer) bool {
	if !p.needsFormerKeyLocked(o) {
		return false
	}
	request := &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Settle{Settle: &adapterpb.Settle{
		Location: p.loc.Name, Key: o.GetItem().GetKey(), Verdict: adapterpb.Verdict_VERDICT_FORMER_KEY,
	}}}
	p.tasks.start(func(ctx context.Context) { p.handler.notify(ctx, request) })
	return true
}

func (p *dispatcher) needsFormerKeyLocked(o *adapterpb.Offer) bool {
	known := func(key string) bool { return p.sharing.fateLocked(key) != nil || p.inFlight[key] != nil }
	if o.GetFormerKey() == "" || known(o.GetItem().GetKey()) {
		return false
	}
	if version := p.e.cfg.LedgerVersion; version != nil && version() < ledger.VersionOfProgress {
		return true // a node that knows only the former key may take over
	}
	return !o.GetFresh() && known(o.GetFormerKey())
}
