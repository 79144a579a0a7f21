package intake

import (
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// storedItems tracks the items whose content is in the location's store.
type storedItems struct {
	cfg      *Config
	source   *sourceState
	backlog  *backlog
	fates    *fateTable
	holds    *holds
	flights  *flights
	records  *records
	parking  *parking
	enqueuer *enqueuer
	gap      *gap
	status   *status

	queued map[string]bool // items queued for delivery
	unsent map[string]bool // stored messages whose first delivery has not started
	// backlogQueued means that the stored items have been queued since the queue was last cleared.
	backlogQueued bool
}

// Storing announces a new item before it is stored, because any listing can queue a stored item.
func (s *storedItems) Storing(key string) { s.unsent[key] = true }

// Stored queues the item that Storing has announced, unless storing it has failed.
func (s *storedItems) Stored(item kept.Item, ok bool) {
	if !ok {
		delete(s.unsent, item.Item.GetKey())
		return
	}
	if !s.backlogQueued { // older items come first
		s.enqueueAll()
	}
	s.enqueue(item)
}

// CheckStored reports whether stored content is no longer needed. It returns the fate of an item that
// was suspended only because that content was unavailable.
func (s *storedItems) CheckStored(stored kept.Item) (unneeded bool, resumable *pb.Fate) {
	key := stored.Item.GetKey()
	isReply := items.IsReply(stored.Item)
	if isReply {
		key = strings.TrimPrefix(key, items.ReplyKeyPrefix)
	}
	switch fate := s.fates.ofAnyNode(key); {
	case s.flights.has(key):
	case isReply:
		return fate == nil, nil
	case fate == nil && stored.Known, isFinished(fate, stored.Item), s.isAbandoned(stored):
		return true, nil
	case items.AwaitsContent(fate) && !items.IsOvertaken(fate):
		return false, fate
	}
	return false, nil
}

// CheckResponses is like CheckStored for an item's responses with the given message IDs.
func (s *storedItems) CheckResponses(key string, ids []string) (unneeded bool, resumable *pb.Fate) {
	if s.flights.has(key) {
		return false, nil
	}
	fate := s.fates.ofAnyNode(key)
	if fate.GetState() != pb.Fate_SUSPENDED || items.IsOvertaken(fate) {
		return !isUndelivered(fate), nil
	}
	for _, id := range items.MissingResponses(fate) {
		if slices.Contains(ids, id) {
			return false, fate
		}
	}
	return false, nil
}

// isFinished reports whether an item needs no further work.
func isFinished(f *pb.Fate, item *adapterpb.Item) bool {
	return f.GetState() == pb.Fate_SETTLED || item.GetKept() && isDone(f)
}

// StoreChecked queues the stored items that remain after CheckStored.
func (s *storedItems) StoreChecked() {
	if s.source.attached && !s.holds.stopped {
		s.enqueueAll()
	}
}

func (s *storedItems) enqueueAll() {
	s.backlogQueued = !s.holds.stopped && s.cfg.Store.Unavailable() == ""
	if s.holds.stopped {
		return
	}
	for _, stored := range s.cfg.Store.Items() {
		if items.IsReply(stored.Item) || responsekey.Is(stored.Item.GetKey()) {
			continue
		}
		if s.fates.ofAnyNode(stored.Item.GetKey()) != nil || !stored.Known {
			s.enqueue(stored)
		}
	}
}

// enqueue queues a stored item, once.
func (s *storedItems) enqueue(stored kept.Item) {
	c := items.FromStore(stored)
	key := stored.Item.GetKey()
	fate := s.fates.ofAnyNode(key)
	if fate == nil || fate.GetState() == pb.Fate_INTENDED {
		s.backlog.addSince(key, stored.Item, s.waitingSince(stored, fate))
	}
	taken := s.queued[key] || s.flights.has(key)
	if s.holds.stopped || taken {
		return
	}
	action := items.ActionFor(fate, c.Item.GetKept(), false)
	if s.parking.isParked(key) || action == items.NoAction {
		return
	}
	if action == items.SettleItem && c.Kind == items.Listed && s.status.lacksListing() {
		return // a handler can settle only what it has listed
	}
	if fate == nil && items.IsCorrection(c.Item) { // its lane is not known yet
		return
	}
	if fate == nil && s.awaitsFirstIntent(c, stored.Direct) {
		s.unsent[key] = true
	}
	if fate == nil {
		s.records.rejoin(key, s.records.recordOf(c), stored.Message)
	}
	c.Restored = fate == nil && stored.Message != "" && s.gap.predatesRestore(stored.Message)
	s.queued[key] = true
	s.enqueuer.Enqueue(c)
}

// waitingSince returns when a stored item began to wait. A resumed item starts again.
func (s *storedItems) waitingSince(stored kept.Item, fate *pb.Fate) time.Time {
	resumed := fate.GetRecall() || fate.GetSuspensions() > 0
	now := s.cfg.Now()
	if resumed || stored.At.IsZero() || stored.At.After(now) {
		return now
	}
	return stored.At
}

// awaitsFirstIntent reports whether no earlier owner can have sent a stored item that has no fate.
// That holds for a request or response that went straight to the queue servers: its intent is committed
// before any send, even with at-least-once delivery, and its fate outlives its content. It does not hold
// for a response on a node's disk: another owner may have obtained it again, delivered it and forgotten it.
// It holds for the only copy of a resent message, which a disk marks as known before any send.
func (s *storedItems) awaitsFirstIntent(c items.Candidate, direct bool) bool {
	if c.Kind == items.Stored && !c.IsResponse() {
		onlyCopy := direct || !s.cfg.SharesStore
		return onlyCopy && s.cfg.CompleteLedger && !s.cfg.AtLeastOnce
	}
	request := c.Kind == items.Accepted && s.cfg.StoresFirst
	response := c.IsResponse() && direct
	recorded := request || response
	return recorded && s.cfg.CompleteLedger && s.cfg.Store.IsShared(c.Key())
}
