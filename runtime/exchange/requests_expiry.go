package exchange

import (
	"fmt"
	"slices"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// maxRemembered is the maximum number of settled requests whose keys a location retains.
	maxRemembered = 500_000
	// repeatWithin is how long an unfinished request with a key may wait for its sender to repeat it,
	// before it is suspended. A later repeat resumes it.
	repeatWithin = 5 * time.Minute
	// reasonSenderLeft is the suspension reason for such a request. Like the reasons in janitor.go,
	// it must not change.
	reasonSenderLeft = "the sender got no answer and has not repeated the request, and some ports may have the message; " +
		"ask the sender to repeat it, or check the destination and discard it"
)

// rememberLocked reports whether a settled fate belongs to a request with a key, and retains it if
// so.
func (q *requestIntake) rememberLocked(key string, k *knownItem) bool {
	if k.fate.GetRequest().GetRememberMs() == 0 {
		return false
	}
	q.remembered = append(q.remembered, expiry{key, k.since})
	return true
}

// sortLocked orders the keys that were loaded from the ledger.
func (q *requestIntake) sortLocked() {
	slices.SortFunc(q.remembered, func(a, b expiry) int {
		return int(q.fates.byKey[a.key].fate.GetIntendedAtMs() - q.fates.byKey[b.key].fate.GetIntendedAtMs())
	})
}

// refuseQueued answers the requests that would still be queued when their senders stop waiting.
func (q *requestIntake) refuseQueued(now time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.refuseWaitingLocked("earlier messages are still being delivered", func(c candidate) bool {
		return c.deadline.Before(now.Add(janitorInterval)) && now.Sub(c.offered) > time.Second
	})
}

// expire passes the keys whose time is over to the janitor.
func (q *requestIntake) expire(now time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	early := 0
	for ; len(q.remembered) > 0; q.remembered = q.remembered[1:] {
		next := q.remembered[0]
		if k := q.fates.byKey[next.key]; k != nil && now.UnixMilli() < k.fate.GetIntendedAtMs()+k.fate.GetRequest().GetRememberMs() {
			if len(q.remembered) <= maxRemembered {
				break
			}
			early++
		}
		q.janitor.expiring = append(q.janitor.expiring, next)
	}
	if early > 0 {
		q.status.lastError = fmt.Sprintf("more than %d request keys are remembered, so the oldest are forgotten early and their repeats would be delivered again; shorten the time for which keys are remembered", maxRemembered)
		q.log.Warn("forgetting request keys early", "keys", early, "limit", maxRemembered)
	}
}

// abandonedLocked decides about a request that is neither in flight nor stored. An earlier owner or
// handler has left it.
func (q *requestIntake) abandonedLocked(key string, k *knownItem, age time.Duration) absence {
	request := k.fate.GetRequest()
	switch state := k.fate.GetState(); {
	case q.kept.has(key):
	case state != pb.Fate_INTENDED: // only the cleanup is missing
		item := &adapterpb.Item{Key: key, Request: &adapterpb.Request{Fingerprint: request.GetFingerprint(), RememberMs: request.GetRememberMs()}}
		if q.handler.link != nil && !q.kept.queued[key] {
			q.kept.queued[key] = true
			q.deliveries.enqueueLocked(candidate{item: item})
		}
	case age < janitorInterval:
	case !isPartlySent(k.fate) && k.fate.GetKeptOn() == "" && k.fate.GetSuspensions() == 0 && !q.loc.storesFirst():
		q.janitor.forgetting[key] = true
		return forgetFate
	case age >= repeatWithin || request.GetRememberMs() == 0:
		return suspendFate
	}
	return keepFate
}
