package delivery

import (
	"context"
	"fmt"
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
		r := d.caller.abortRequest(p.GetPort(), p.GetReceipt())
		if slices.Contains(was.GetDelivered(), r.Port) {
			r.Op = ports.OpRelease
		}
		if r.Receipt != "" {
			if err := d.sends.cleanUp(ctx, r); err != nil {
				return
			}
		}
		if items.IsEarly(was) { // a crash may have interrupted its upload
			m := &Message{Id: was.GetMessageId(), Context: map[string]string{"fairlead.id": was.GetMessageId()}}
			cfg.Ports.Leftovers.add(d.caller.leftover(emptyAttempt(r.Port, m)))
		}
		d.caller.leaveMarker(ctx, r.Port, p.GetMarker(), r.Receipt)
	}
}

// Withdraw aborts what an earlier owner staged ahead for an item that has since left its source, and commits
// what each port reports. If none has published it, the fate is early again; see items.IsEarly. No delivery
// of the item may run meanwhile.
func Withdraw(ctx context.Context, cfg *Config, key string, fate *pb.Fate) error {
	job := items.Job{Candidate: items.Candidate{Item: &adapterpb.Item{Key: key}}, Fate: fate, InDoubt: true}
	d := newDelivery(cfg, job, newHalt(), nil)
	for _, port := range fate.GetPending() {
		s := d.sends.newSend(port, nil, nil, true)
		s.state = withdrawing
		if s.receipt != "" && cfg.Ports.ifOpen(port) == nil {
			return ports.Unreachable("send port %s is paused or unreachable", port)
		}
		if s.abort(ctx) {
			return d.sends.commitPublished(ctx, s)
		}
		if s.receipt != "" {
			return ports.Unreachable("send port %s did not remove the staged message", port)
		}
		if err := s.recordDoubt(ctx); err != nil || s.doubt.open {
			return err
		}
	}
	return nil
}

// commitPublished records that a marker has shown the arrival of a message whose content is gone.
func (f *fanOut) commitPublished(ctx context.Context, s *portSend) error {
	if err := f.fate.report(ctx, "delivery-inferred", s.port, "delivery inferred from the marker: the message was published before it left its source"); err != nil {
		return err
	}
	if err := f.fate.commit(ctx, f.ports.DeliveredTo(s.port)); err != nil {
		return fmt.Errorf("commit delivery: %w", err)
	}
	return f.release(ctx, s.port)
}
