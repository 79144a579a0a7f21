package intake

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// SettledGrace is how long a settled item's fate is kept. Without the fate, a stale listing
	// or offer would make the item look new. A polled source must also have shown that the item
	// is gone; see removals.go.
	SettledGrace = time.Minute
	// MaxSettled is the number of settled fates above which the grace period shrinks, down to
	// minSettledGrace, so that a busy queue cannot fill the ledger.
	MaxSettled      = 100_000
	minSettledGrace = 5 * time.Second
	// AbsentGrace is how long an item must be missing before its fate is forgotten.
	AbsentGrace = 10 * time.Minute
	// PushedGrace replaces AbsentGrace for brokers, which cannot be listed. A broker redelivers
	// any message that it still holds well within this time.
	PushedGrace = 24 * time.Hour
	// TickInterval is how often Tick, Expired and Absent must be called.
	TickInterval = 5 * time.Second
	// maxRemembered is the maximum number of settled requests whose keys a location retains.
	maxRemembered = 500_000
)

// expiry records when an item was settled.
type expiry struct {
	key   string
	since time.Time
}

// expiries orders the settled fates, oldest first.
type expiries struct {
	fates    *fateTable
	removals *removals

	settled []expiry
	// released holds the fates that have waited for a listing. They are older than those in settled.
	released []expiry
	// remembered holds the requests whose keys are retained. They move to settled afterward.
	remembered []rememberedKey
	// forgetting holds the expired keys until their removal is committed. A new item with such a
	// key must wait, or that commit could erase its intent. It also holds keys during their withdrawal.
	forgetting map[string]bool
}

type rememberedKey struct {
	expiry
	untilMs int64
}

func (e *expiries) add(key string, k *knownItem) {
	if ms := k.fate.GetRequest().GetRememberMs(); ms != 0 {
		e.remembered = append(e.remembered, rememberedKey{expiry{key, k.since}, k.fate.GetIntendedAtMs() + ms})
	} else {
		e.settled = append(e.settled, expiry{key, k.since})
	}
}

// sortRemembered orders the keys that were loaded from the ledger.
func (e *expiries) sortRemembered() {
	slices.SortFunc(e.remembered, func(a, b rememberedKey) int { return cmp.Compare(a.untilMs, b.untilMs) })
}

// releaseKeys lets the keys expire whose time is over, and returns how many more exceeded the limit.
func (e *expiries) releaseKeys(now time.Time) (early int) {
	for ; len(e.remembered) > 0; e.remembered = e.remembered[1:] {
		next := e.remembered[0]
		if now.UnixMilli() < next.untilMs {
			if len(e.remembered) <= maxRemembered {
				break
			}
			early++
		}
		e.settled = append(e.settled, next.expiry)
	}
	return early
}

// Tick handles the passing of time. othersStalled means that another node of a shared location may be
// too busy to start the messages that it has prefetched.
func (m *Machine) Tick(othersStalled bool) {
	now := m.cfg.Now()
	m.tickParking()
	m.Queues.Recheck()
	if m.isBlocked() {
		m.Progress.blockedSince = cmp.Or(m.Progress.blockedSince, now)
	} else {
		m.Progress.blockedSince = time.Time{}
	}
	m.overtaken.markDue()
	m.observeRedeliveries(othersStalled)
	m.findUnreturned(now)
	m.redeliveries.pruneReplaced()
	m.Requests.refuseQueued("earlier messages are still being delivered", func(c items.Candidate) bool {
		return c.Deadline.Before(now.Add(TickInterval)) && now.Sub(c.Offered) > time.Second
	})
	if !m.Source.pushed {
		return
	}
	m.tickOffers(now)
	// Drop the failed offers that the broker has dropped, or that another node or consumer has received.
	m.Backlog.dropMissing(func(key string) bool {
		if m.cfg.isShared() {
			if v := m.cfg.View(key); v.Fate != nil && !v.Ours {
				return false
			}
		}
		ours := m.flights.has(key) || m.cfg.Store.Has(key)
		return ours || now.Sub(m.Backlog.items[key].failed) < PushedGrace
	})
}

// Expired returns the changes that forget the settled items whose grace period has ended by now.
// CleanedUp must follow.
func (m *Machine) Expired(now time.Time) []*pb.FateChange {
	e := m.Expiries
	due := map[string]absence{}
	early := e.releaseKeys(now)
	if early > 0 {
		m.Progress.lastError = fmt.Sprintf("more than %d request keys are remembered, so the oldest are forgotten early and their repeats would be delivered again; shorten the time for which keys are remembered", maxRemembered)
		m.cfg.Log.Warn("forgetting request keys early", "keys", early, "limit", maxRemembered)
	}
	e.forgetting = map[string]bool{}
	if len(e.released) > 0 {
		e.settled = append(e.released, e.settled...)
		e.released = nil
	}
	var postponed []expiry
	proofs := responseProofs{fates: m.Fates}
	for ; len(e.settled) > 0; e.settled = e.settled[1:] {
		next := e.settled[0]
		grace := SettledGrace
		crowded := len(e.settled) > MaxSettled
		if crowded && !m.cfg.isShared() {
			grace = minSettledGrace
		}
		if now.Sub(next.since) < grace || m.Source.mayRedeliver(next.since, now) {
			break
		}
		switch k := m.Fates.byKey[next.key]; {
		case k == nil || k.fate.GetState() != pb.Fate_SETTLED || !k.since.Equal(next.since):
		case m.flights.has(next.key), m.Source.isExpected(k, now), proofs.has(next.key):
			postponed = append(postponed, next)
		case m.Removals.release(next.key, crowded):
			due[next.key] = forgetFate
			e.forgetting[next.key] = true
		}
	}
	e.settled = append(e.settled, postponed...)
	return m.absenceChanges(due)
}

// CleanedUp records that the changes from Expired or Absent have a result.
func (e *expiries) CleanedUp() { e.forgetting = nil }

// ExpireAgain requeues settled items that could not be forgotten.
func (e *expiries) ExpireAgain(keys ...string) { e.settled = e.appendSettled(e.settled, keys) }

// expireNext requeues settled items whose grace period is over, ahead of the others.
func (e *expiries) expireNext(keys []string) { e.released = e.appendSettled(e.released, keys) }

func (e *expiries) appendSettled(queue []expiry, keys []string) []expiry {
	for _, key := range keys {
		if k := e.fates.byKey[key]; k != nil && k.fate.GetState() == pb.Fate_SETTLED {
			queue = append(queue, expiry{key, k.since})
		}
	}
	return queue
}

// KeyReused records that a different item has a settled item's key.
func (e *expiries) KeyReused(key string) { e.ExpireAgain(e.removals.drop(key, nil)...) }
