package intake

import (
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// maxCorrectable limits the suspended items whose listing entries stay in memory.
	maxCorrectable = 10_000
	// CorrectionGrace is how long a stored replacement waits for its fate. By then, its proposal has
	// been applied, or the lease of the node that made it has ended.
	CorrectionGrace = 10 * time.Minute
)

// rememberEntry keeps a suspended item's properties for a replacement. Its fate has them only masked
// and shortened.
func (t *fateTable) rememberEntry(item *adapterpb.Item) {
	if t.isSuspended(item.GetKey()) && t.Suspended() <= maxCorrectable {
		t.byKey[item.GetKey()].entry = item
	}
}

// Correctable returns the suspended item that an operator wants to replace.
func (m *Machine) Correctable(key string) (none items.Candidate, _ error) {
	if err := m.Holds.CheckResend(); err != nil {
		return none, err
	}
	if !m.Fates.isSuspended(key) {
		return none, errors.New("it is no longer suspended on this node; try again")
	}
	for _, stored := range m.cfg.Store.Items() {
		if stored.Item.GetKey() == key {
			return items.FromStore(stored), nil
		}
	}
	switch k := m.Fates.byKey[key]; {
	case k.fate.GetKeptOn() != "":
		return none, errors.New("its content was stored on node " + k.fate.GetKeptOn() + " and is unavailable; `fairlead message show` explains what to do")
	case k.fate.IsRequest(), items.IsResend(key, k.fate.GetMessageId()):
		return none, errors.New("its content is not stored")
	case oncekey.Is(key) && k.fate.IsOutstanding():
		return none, errors.New("its broker has not set it aside, and could deliver it again as a new message")
	case m.Source.pushed, k.fate.GetContext()[items.PushedProperty] != "":
		return items.Candidate{Item: &adapterpb.Item{Key: key}, Kind: items.Pushed}, nil
	case k.absent > 0:
		return none, items.ErrChangedAtSource
	case k.entry != nil:
		return items.Candidate{Item: k.entry}, nil
	case m.Fates.Suspended() > maxCorrectable:
		return none, errors.New("its location has too many suspended messages; resume or discard the others first")
	}
	return none, errors.New("its location has not listed it since starting; try again after the next poll, or resume it and replace it if it is suspended again")
}

// adoptReplacement adds a replacement to the fate table in the same event in which its original stops
// holding the lane, so that nothing overtakes it. A shared location reads the fate under the item's lock.
func (m *Machine) adoptReplacement(original *pb.Fate) {
	id := original.GetCorrection().GetReplacedBy()
	if id == "" || m.cfg.isShared() {
		return
	}
	key := items.ResendKeyPrefix + id
	if m.Fates.Of(key) == nil {
		m.SetFate(key, m.cfg.Replica(key), false)
	}
}

// isAbandoned reports whether a stored item is a replacement that the ledger never accepted.
func (s *storedItems) isAbandoned(stored kept.Item) bool {
	expired := items.IsCorrection(stored.Item) && s.cfg.Now().Sub(stored.At) >= CorrectionGrace
	return expired && s.cfg.Replica(stored.Item.GetKey()) == nil
}
