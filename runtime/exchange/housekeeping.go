package exchange

import (
	"cmp"
	"context"
	"strings"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// settledGrace is how long a settled item's fate is kept. Without the fate, a listing or an
	// offer from before the settling would make the item new. An identical item, with the same
	// key, that is put at the source meanwhile is taken up after this time.
	settledGrace = time.Minute
	// maxSettled is the number of settled fates above which settledGrace shrinks, but not below
	// shortestGrace: a busy queue must not fill the ledger.
	maxSettled    = 100_000
	shortestGrace = 5 * time.Second
	// absentGrace is how long an item must be missing before its fate is forgotten.
	absentGrace = 10 * time.Minute
	// pushedGrace is absentGrace for brokers, which cannot list: a broker offers the messages
	// that it holds much sooner.
	pushedGrace = 24 * time.Hour
	// housekeeping is the interval at which fates are forgotten.
	housekeeping = 5 * time.Second
	// maxReadFailures is how often reading an item may fail before the item is suspended, so
	// that one malformed item does not stop a location. maxCountedReads bounds the number of
	// items whose failures are counted.
	maxReadFailures = 5
	maxCountedReads = 10_000
)

// expiry says when an item was settled.
type expiry struct {
	key   string
	since time.Time
}

// housekeep regularly removes fates from the ledger that no listing or offer needs any more,
// and repeats what has to be asked of the source again.
func (r *receiver) housekeep(ctx context.Context) {
	tick := time.NewTicker(housekeeping)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			now := time.Now()
			r.applyOrders()
			r.recall(ctx, now)
			r.checkKept(ctx)
			if r.lacksStore() == "" { // otherwise it is not known which items are in the store
				r.commitAbsences(ctx, r.releaseKept(r.expiredItems(now)))
				r.commitAbsences(ctx, r.releaseKept(r.absentItems(now)))
			}
			r.forgetUndelivered(now)
			r.savePoll(ctx)
		}
	}
}

// expiredItems returns the settled items whose grace time is over.
func (r *receiver) expiredItems(now time.Time) map[string]absence {
	r.mu.Lock()
	defer r.mu.Unlock()
	due := map[string]absence{}
	for len(r.expiring) > 0 {
		next := r.expiring[0]
		age := now.Sub(next.since)
		if age < settledGrace && (len(r.expiring) <= maxSettled || age < shortestGrace) || r.mayComeBackLocked(next.since, now) {
			break
		}
		r.expiring = r.expiring[1:]
		k := r.fates[next.key]
		switch {
		case k == nil || k.fate.GetState() != pb.Fate_SETTLED || !k.since.Equal(next.since):
		case r.underWay[next.key] != nil:
			r.expiring = append(r.expiring, expiry{next.key, k.since})
			return due
		default:
			due[next.key] = forgetFate
		}
	}
	return due
}

// mayComeBackLocked reports whether the broker may still offer a message again that was settled at
// this time: a broker that crashes loses its latest acknowledgements, and offers those messages when
// it is back.
func (r *receiver) mayComeBackLocked(settled, now time.Time) bool {
	return r.pushed && (r.connected.IsZero() || settled.Before(r.connected) && now.Sub(r.connected) < settledGrace)
}

// absentItems returns the items that have left their source, and the suspended items that are
// back, with the change that follows.
func (r *receiver) absentItems(now time.Time) map[string]absence {
	r.mu.Lock()
	defer r.mu.Unlock()
	due := map[string]absence{}
	for key, k := range r.fates {
		state := k.fate.GetState()
		if r.underWay[key] != nil || state == pb.Fate_SETTLED {
			continue
		}
		age := now.Sub(k.since)
		switch {
		case k.absent > 0 && r.mayBeLeftOut(k.fate):
		case k.absent > 0 && state == pb.Fate_INTENDED && r.hasKept(key):
		case state == pb.Fate_SUSPENDED && k.fate.GetKeptOn() != "": // its source does not matter
		case k.absent > 0:
			if what := absent(k.fate, r.removes, k.absent, age, absentGrace); what != keepFate {
				due[key] = what
			}
		case k.listed && state == pb.Fate_SUSPENDED && strings.HasSuffix(k.fate.GetReason(), contentGone):
			due[key] = noteBack
		case r.pushed && state == pb.Fate_DELIVERED && age >= pushedGrace && !r.connected.IsZero() && now.Sub(r.connected) >= pushedGrace:
			due[key] = forgetFate
		}
	}
	return due
}

// mayBeLeftOut reports whether a delivered item that is not listed may still be at its source:
// today's settings of the location may leave the item out, or an item that replaced it has
// yet to be compared with it. If its fate were forgotten, the item would be sent again as
// soon as it is listed.
func (r *receiver) mayBeLeftOut(f *pb.Fate) bool {
	delivered := f.GetState() == pb.Fate_DELIVERED || f.GetState() == pb.Fate_DISCARDED
	return delivered && (r.replaced != nil || r.olderThanSettings(f))
}

// olderThanSettings reports whether an item is from before the location's present settings.
func (r *receiver) olderThanSettings(f *pb.Fate) bool {
	return time.UnixMilli(f.GetIntendedAtMs()).Before(r.loc.LookingSince)
}

// Earlier versions have written these reasons to the ledger, and they are compared with it: do
// not change them.
const (
	// gone is the reason for suspending an item that has left its source undelivered.
	gone = "it is not at the source any more, and not every port has confirmed it: look at the destination"
	// leftOut is the reason for an item that is not listed, and older than the location's settings.
	leftOut = "it is not listed any more, and not every port has confirmed it: it is gone, or the location's settings of today leave it out; " +
		"resume it when they take it again, or look at the destination and discard it"
	// contentGone is appended to a suspended item's reason when the item leaves its source.
	contentGone = "; it is not listed at its source any more"
)

// commitAbsences commits what the absence of items changes, many items in one ledger entry.
func (r *receiver) commitAbsences(ctx context.Context, due map[string]absence) {
	var e batch
	for key, what := range due {
		if e.add(commitRequest{changes: []*pb.FateChange{r.absenceChange(key, what, "")}}); e.full() {
			r.commitEnds(ctx, e.allChanges())
			e = batch{}
		}
	}
	r.commitEnds(ctx, e.allChanges())
}

// absenceChange returns the change of fate for an absent item. reason is for a suspension; if
// it is empty, the reason is that the item is missing.
func (r *receiver) absenceChange(key string, what absence, reason string) *pb.FateChange {
	change := &pb.FateChange{Location: r.loc.record(), Key: key}
	r.mu.Lock()
	defer r.mu.Unlock()
	k := r.fates[key]
	switch {
	case what == settleFate:
		change.Change = &pb.FateChange_Settled{Settled: &pb.Settled{}}
	case what == suspendFate:
		reason = cmp.Or(reason, k.missingReason())
		if reason == gone && k != nil && r.olderThanSettings(k.fate) {
			reason = leftOut
		}
		r.log.Error("item suspended", "item", key, "reason", reason)
		change.Change = &pb.FateChange_Suspend{Suspend: &pb.Suspend{Reason: reason}}
	case k != nil && (what == noteGone || what == noteBack):
		f := k.fate
		reason := strings.TrimSuffix(f.GetReason(), contentGone)
		if what == noteGone {
			reason += contentGone
		}
		change.Change = &pb.FateChange_Suspend{Suspend: &pb.Suspend{Reason: reason, Name: f.GetName(), Context: f.GetContext(), Attempts: f.GetAttempts()}}
	default:
		change.Change = &pb.FateChange_Forget{Forget: &pb.Forget{}}
	}
	return change
}

func (r *receiver) commitEnds(ctx context.Context, changes []*pb.FateChange) {
	if len(changes) == 0 {
		return
	}
	if err := r.e.committer.commit(ctx, changes...); err != nil {
		if ctx.Err() == nil && len(changes) > 1 { // find the change that the ledger refuses
			for _, change := range changes {
				r.commitEnds(ctx, []*pb.FateChange{change})
			}
		} else if ctx.Err() == nil {
			r.log.Warn("fate not committed", "item", changes[0].GetKey(), "error", err)
		}
		return
	}
	r.tellEnds(changes)
	for _, change := range changes {
		r.applyCommitted(change)
	}
}
