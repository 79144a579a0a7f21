package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Succession lists the records of the locations that may have read a location's items before a
// deployment split or merged them.
type Succession struct {
	From []ledger.Predecessor
	// Until is the latest time at which they stop picking up those items.
	Until time.Time
}

// isOngoing reports whether the predecessors may still be picking up items.
func (s *Succession) isOngoing() bool { return time.Now().Before(s.Until) }

// earlierFate is a predecessor's fate for an item.
type earlierFate struct {
	ledger.Predecessor
	*pb.Fate
}

// predecessors decides what the fates at earlier locations mean for an item.
type predecessors struct {
	succession Succession
	recorder   *recorder
	fate       *itemFate
	ports      *Ports
}

// fates returns the predecessors' fates for the item's key.
func (p *predecessors) fates() (all []earlierFate) {
	for _, from := range p.succession.From {
		f := p.fate.store.Replica(from.Record, p.recorder.key())
		unsettled := f != nil && f.GetState() != pb.Fate_SETTLED
		if unsettled && time.UnixMilli(f.GetIntendedAtMs()).Before(p.succession.Until) {
			all = append(all, earlierFate{from, f})
		}
	}
	return all
}

// mayStillDeliver reports whether a predecessor may be working on the item.
func (p *predecessors) mayStillDeliver(was earlierFate) bool {
	return was.GetState() == pb.Fate_INTENDED && p.succession.isOngoing()
}

func waitingFor(was earlierFate) error {
	return fmt.Errorf("waiting for location %s, which may still be delivering it", was.Location)
}

// checkIdle returns an error if a new item must wait for a predecessor. Reading the item would start the
// history of a message that never gets a fate.
func (p *predecessors) checkIdle() error {
	if p.fate.current() != nil {
		return nil
	}
	earlier := p.fates()
	if i := slices.IndexFunc(earlier, p.mayStillDeliver); i >= 0 {
		return waitingFor(earlier[i])
	}
	return nil
}

// carryOver returns the ports whose destinations already received the item from a predecessor.
// If it is uncertain whether another port needs the item, it returns a *suspension, or another error
// if the item should wait.
func (p *predecessors) carryOver(m *Message, ports []string) (have []string, err error) {
	earlier := p.fates()
	if len(earlier) == 0 {
		return nil, nil
	}
	content := items.ContentHash(m.GetParts())
	earlier = slices.DeleteFunc(earlier, func(was earlierFate) bool {
		return was.GetContent() != 0 && content != 0 && was.GetContent() != content
	})
	sameItem := func(was earlierFate) bool { return was.SameFolder || content != 0 && was.GetContent() == content }
	for _, port := range ports {
		if slices.ContainsFunc(earlier, func(was earlierFate) bool {
			return sameItem(was) && !was.GetParts().IsSplit() && p.ports.HasMessage(was.Fate, port)
		}) {
			have = append(have, port)
			continue
		}
		if p.fate.current() != nil { // an operator has resumed it
			continue
		}
		for _, was := range earlier {
			if err := p.checkEarlier(was, port); err != nil {
				return nil, err
			}
		}
	}
	return have, nil
}

// checkEarlier returns nil if a predecessor's fate leaves no doubt that a port needs the item.
func (p *predecessors) checkEarlier(was earlierFate, port string) error {
	destination := p.ports.Policy(port).Destination
	i := slices.IndexFunc(was.GetPending(), func(name string) bool { return destination.IsPort(name, port) })
	var doubt string
	switch {
	case was.GetState() == pb.Fate_DISCARDED:
		doubt = "an operator discarded it or marked it as delivered at location " + was.Location
	case was.GetParts().IsSplit() && (was.GetState() == pb.Fate_DELIVERED || !was.IsUnsent()):
		doubt = fmt.Sprintf("location %s split or dropped it", was.Location)
	case p.ports.HasMessage(was.Fate, port):
		doubt = fmt.Sprintf("location %s delivered an item with the same key (its content cannot be compared) to %s", was.Location, port)
	case i < 0:
		return nil
	case p.mayStillDeliver(was):
		return waitingFor(was)
	case was.ProgressAt(was.GetPending()[i]).IsUnsent():
		return nil
	default:
		doubt = fmt.Sprintf("location %s may have delivered it to %s", was.Location, port)
	}
	return movedInDoubt(doubt)
}

// carryOverParts is carryOver for an item that is split, and returns the parts to send. Parts cannot be
// compared across locations, so an item that a predecessor has finished is not sent again, and one that
// it may have sent differently is left to an operator.
func (p *predecessors) carryOverParts(m *Message, parts *partSet) (*partSet, error) {
	if p.fate.current() != nil || parts.count == 0 { // resumed by an operator, or dropped
		return parts, nil
	}
	content := items.ContentHash(m.GetParts())
	for _, was := range p.fates() {
		compared := was.GetContent() != 0 && content != 0
		sameItem := compared || was.SameFolder
		partsDelivered := was.GetState() == pb.Fate_DELIVERED && was.GetParts().GetCount() > 0
		switch {
		case compared && was.GetContent() != content:
		case sameItem && partsDelivered:
			return noParts("location " + was.Location + " has already delivered the item's parts"), nil
		case p.mayStillDeliver(was):
			return nil, waitingFor(was)
		case was.GetState() == pb.Fate_DISCARDED || items.IsPartlySent(was.Fate):
			return nil, movedInDoubt("location " + was.Location + " may have delivered it")
		}
	}
	return parts, nil
}

func movedInDoubt(doubt string) error {
	return &suspension{code: reasons.InDoubt, reason: doubt + " before a deployment moved the item here; resume the message to send it, or discard it"}
}

// takeOver moves a new item's unfinished fate here from a location that no longer reads the
// item, after a deployment has split or merged locations. The message keeps its ID and progress.
// This is safe only if the other location has certainly stopped; otherwise carryOver decides.
func (d *Delivery) takeOver(ctx context.Context) error {
	if d.fate.current() != nil || d.cfg.Shared { // other nodes may still run the other location
		return nil
	}
	key := d.recorder.key()
	for _, was := range d.predecessors.fates() {
		if !was.SameFolder || !items.IsMovable(was.Fate) {
			continue
		}
		fate, undo := d.cfg.Surrender(was.Predecessor, key, was.Fate)
		if fate == nil {
			continue
		}
		d.fate.record()
		move := &pb.TakeOver{From: was.Record, Former: undo == nil, Fate: ledger.Movable(fate, items.AwaitsContent(fate))}
		err := d.fate.commit(ctx, &pb.FateChange{Change: &pb.FateChange_TakeOver{TakeOver: move}})
		if err != nil && undo != nil {
			undo()
		}
		if errors.Is(err, ledger.ErrIllegal) {
			continue // the location runs in another group
		}
		if err != nil {
			return fmt.Errorf("take over from location %s: %w", was.Location, err)
		}
		d.fate.markInDoubt()
		d.copy.setID(fate.GetMessageId())
		d.m = nil
		d.recorder.fresh = false
		if d.fate.current().GetState() == pb.Fate_SUSPENDED {
			return errEnded
		}
		return nil
	}
	return nil
}
