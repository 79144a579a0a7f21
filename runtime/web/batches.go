package web

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// shownBatches is the number of batches on a port's page.
const shownBatches = 50

type batchesView struct {
	Rows    []row[apitypes.Batch]
	Omitted int
	// Location and Sender are the endpoints that deliver closed batches.
	Location, Sender string
	Unavailable      bool
}

// batchesOf returns nil for a port without a batch section.
func (r *request) batchesOf(p *api.PortStatus) *batchesView {
	if r.deployment().SendPorts[p.Name].Batch.Store == "" {
		return nil
	}
	found := extra(r, func(b api.BatchManager, ctx context.Context) (*apitypes.BatchList, error) {
		return b.ListBatches(ctx, p.Name)
	})
	v := &batchesView{Location: p.Name + batchconfig.LocationSuffix, Sender: p.Name + batchconfig.SenderSuffix, Unavailable: found == nil}
	if found == nil {
		return v
	}
	for _, b := range found.Batches[:min(len(found.Batches), shownBatches)] {
		shown := row[apitypes.Batch]{Of: &b}
		if b.Closed == nil && r.mayOperate(p.Host, "") {
			shown.Actions = []action{command("Close", "closeBatches", p.Name).with(apitypes.BatchClose{ID: b.ID}).
				asking("Close batch %s and send it now? Later messages start a new batch.", b.ID)}
		}
		v.Rows = append(v.Rows, shown)
	}
	v.Omitted = found.Omitted + len(found.Batches) - len(v.Rows)
	return v
}
