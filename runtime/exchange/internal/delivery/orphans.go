package delivery

import (
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// RemoveOrphans removes the temporary files of an undelivered item that has left its source, and
// therefore gets no further delivery. The ledger must no longer have the receipts in was, which
// satisfies rule 3 in markers.go.
func RemoveOrphans(ctx context.Context, cfg *Config, key string, was *pb.Fate) {
	job := items.Job{Candidate: items.Candidate{Item: &adapterpb.Item{Key: key}}, Fate: was}
	d := newDelivery(cfg, job, newHalt(), nil)
	for _, p := range was.GetProgress() {
		r := ports.Request{Op: ports.OpAbort, Port: p.GetPort(), Message: &Message{Id: was.GetMessageId()}, Receipt: p.GetReceipt()}
		if slices.Contains(was.GetDelivered(), r.Port) {
			r.Op = ports.OpRelease
		}
		if r.Receipt != "" {
			if _, err := d.sends.cleanUp(ctx, r); err != nil {
				return
			}
		}
		d.caller.leaveMarker(ctx, r.Port, p.GetMarker(), r.Receipt)
	}
}
