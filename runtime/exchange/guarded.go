package exchange

import (
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// guardedIntake makes a location's state machine safe for concurrent use. It has the location's only
// shared lock, which is never held while waiting.
type guardedIntake struct {
	replica func(key string) *pb.Fate
	// perform starts an effect. It runs under the lock, so that effects keep their order.
	perform func(intake.Effect)

	mu      sync.Mutex
	machine *intake.Machine
}

func (g *guardedIntake) lock() *intake.Machine {
	g.mu.Lock()
	return g.machine
}

func (g *guardedIntake) unlock() {
	defer g.mu.Unlock()
	effects := g.machine.Ready()
	for _, e := range effects {
		g.perform(e)
	}
	clear(effects) // they may refer to content
}

// do passes an event to the machine.
func (g *guardedIntake) do(event func(*intake.Machine)) {
	defer g.unlock()
	event(g.lock())
}

// ask is do for an event with a result.
func ask[T any](g *guardedIntake, event func(*intake.Machine) T) T {
	defer g.unlock()
	return event(g.lock())
}

// The remaining methods implement the interfaces of package delivery.

func (g *guardedIntake) ReloadFate(key string) {
	if f := g.replica(key); f != nil {
		g.SetFate(key, f, f.GetState() == pb.Fate_INTENDED)
	}
}

func (g *guardedIntake) ApplyCommand(key string) bool {
	replica := g.replica(key)
	defer g.unlock()
	return g.lock().ApplyCommand(key, replica)
}

func (g *guardedIntake) BeginSend(t *items.Ticket) bool {
	defer g.unlock()
	return g.lock().Queues.BeginSend(t)
}

func (g *guardedIntake) Wait(t *items.Ticket) {
	defer g.unlock()
	g.lock().Wait(t)
}

func (g *guardedIntake) EndSend(t *items.Ticket) {
	defer g.unlock()
	g.lock().Queues.EndSend(t)
}

func (g *guardedIntake) SendIsSlow(t *items.Ticket) {
	defer g.unlock()
	g.lock().SendIsSlow(t)
}

func (g *guardedIntake) Weighed(key string, bytes int64) {
	defer g.unlock()
	g.lock().Weighed(key, bytes)
}

func (g *guardedIntake) Narrow() {
	defer g.unlock()
	g.lock().Narrow()
}

func (g *guardedIntake) Decided(key string) {
	defer g.unlock()
	g.lock().Decided(key)
}

func (g *guardedIntake) RemovalIsSlow(key string, bytes int64) {
	defer g.unlock()
	g.lock().RemovalIsSlow(key, bytes)
}

func (g *guardedIntake) IsPortFull(port string) bool {
	defer g.unlock()
	return g.lock().Queues.IsPortFull(port)
}

func (g *guardedIntake) Review(key string) {
	defer g.unlock()
	g.lock().Review(key)
}

func (g *guardedIntake) Fate(key string) *pb.Fate {
	defer g.unlock()
	return g.lock().Fates.Of(key)
}

func (g *guardedIntake) SetFate(key string, f *pb.Fate, inDoubt bool) {
	defer g.unlock()
	g.lock().SetFate(key, f, inDoubt)
}

func (g *guardedIntake) ApplyCommitted(change *pb.FateChange) {
	replica := g.replica(change.GetKey())
	defer g.unlock()
	m := g.lock()
	m.ApplyCommitted(change)
	m.Fates.ShareSettled(change.GetKey(), replica)
}

func (g *guardedIntake) NextAction(c items.Candidate, f *pb.Fate) items.Action {
	defer g.unlock()
	return g.lock().NextAction(c, f)
}

func (g *guardedIntake) Note(name string, err error) {
	defer g.unlock()
	g.lock().Progress.Note(name, err)
}

func (g *guardedIntake) SetError(err error) {
	defer g.unlock()
	g.lock().Progress.SetError(err)
}

func (g *guardedIntake) NoteUndelivered(item *adapterpb.Item, why reasons.Reason) {
	defer g.unlock()
	g.lock().NoteUndelivered(item, why)
}

func (g *guardedIntake) WaitingForSpool(by int) {
	defer g.unlock()
	g.lock().Parking.WaitingForSpool(by)
}

func (g *guardedIntake) WaitingSince(key string) (time.Time, string) {
	defer g.unlock()
	return g.lock().Backlog.WaitingSince(key)
}

func (g *guardedIntake) ReadFailed(key string) (int, bool) {
	defer g.unlock()
	return g.lock().ReadFailed(key)
}

func (g *guardedIntake) AwaitsContent(item *adapterpb.Item) bool {
	defer g.unlock()
	return g.lock().Listing.AwaitsContent(item)
}

func (g *guardedIntake) DeliveredAs(item *adapterpb.Item, content uint64) (string, bool) {
	defer g.unlock()
	return g.lock().Listing.DeliveredAs(item, content)
}

func (g *guardedIntake) PartlyDelivered(key string, path uint64) *pb.Fate {
	defer g.unlock()
	return g.lock().Fates.PartlyDelivered(key, path)
}

func (g *guardedIntake) DeferRemoval(key string) {
	defer g.unlock()
	g.lock().Fates.DeferRemoval(key)
}

func (g *guardedIntake) IsRemovalDeferred(key string) bool {
	defer g.unlock()
	return g.lock().Fates.IsRemovalDeferred(key)
}

func (g *guardedIntake) Removed(key string, content uint64) {
	defer g.unlock()
	g.lock().Removals.Removed(key, content)
}

func (g *guardedIntake) RemovedContent(key string) uint64 {
	defer g.unlock()
	return g.lock().Removals.RemovedContent(key)
}

func (g *guardedIntake) NotRemoved(key, name string) {
	defer g.unlock()
	g.lock().Removals.NotRemoved(key, name)
}

func (g *guardedIntake) KeyReused(key string) {
	defer g.unlock()
	g.lock().Expiries.KeyReused(key)
}

func (g *guardedIntake) Released(key string) {
	defer g.unlock()
	g.lock().Released(key)
}

func (g *guardedIntake) Verified(key string) {
	defer g.unlock()
	g.lock().Fates.Verified(key)
}

func (g *guardedIntake) IsVerified(key string) bool {
	defer g.unlock()
	return g.lock().Fates.IsVerified(key)
}
