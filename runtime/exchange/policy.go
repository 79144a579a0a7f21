package exchange

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// PortPolicy configures how a send port handles failed sends.
type PortPolicy struct {
	// Destination identifies where the port delivers.
	Destination ledger.Destination
	// Attempts is the number of retries. Interval is the delay before the first retry. Backoff
	// multiplies the delay for each further retry, and Jitter (0 to 1) varies it by up to that
	// fraction in either direction.
	Attempts int
	Interval time.Duration
	Backoff  float64
	Jitter   float64
	// Backup is the port that receives the messages on which this port gives up. Without a
	// backup, they are suspended.
	Backup string
	// BackupAfter is how long the port may be down before messages go to Backup. If it is 0,
	// they wait.
	BackupAfter time.Duration
	// SuspendInDoubt suspends a message instead of resending it if the adapter cannot determine
	// whether it arrived.
	SuspendInDoubt bool
	// ClaimCheck handles messages that are too large for the port. If it is nil, the port gives
	// up on them.
	ClaimCheck *ClaimCheck
	// HoldsContent means that other ports store claim content through this port; see ClaimCheck.
	HoldsContent bool
	// Steps, if not nil, process every message before it is sent.
	Steps Pipeline `json:"-"`
	// FailedTo is the port that gets the messages on which a step fails, and those on which this
	// port gives up if it has no Backup.
	FailedTo string `json:",omitempty"`
	// ResponseTo lists the ports that get this port's responses as new messages.
	ResponseTo []string `json:",omitempty"`
	// Shut returns a reason if the port is stopped or outside its window, and when that ends
	// (zero if unknown). If Shut is nil, sending is always allowed.
	Shut func(now time.Time) (why string, until time.Time) `json:"-"`
}

// hasFallback reports whether another port gets the messages on which this port gives up.
func (p PortPolicy) hasFallback() bool { return p.Backup != "" || p.FailedTo != "" }

// maxRetryDelay is the maximum delay between two attempts.
const maxRetryDelay = 24 * time.Hour

// retryDecision describes how to continue after a failed send.
type retryDecision struct {
	suspend        string        // the reason for giving up; empty to retry
	wait           time.Duration // before the next attempt, in addition to the breaker's wait
	counted        bool          // the attempt counts against the port's retries
	mayHaveArrived bool          // the next attempt must probe first
}

// afterFailure decides how to continue after a failed send. failed is the number of failures
// that counted against the retries so far. Two kinds of failure do not count: a port that is
// unreachable, for which the breaker waits, and a destination that is busy.
func (p PortPolicy) afterFailure(err error, interrupted bool, failed int) retryDecision {
	switch kind := kindOf(err); {
	case kind == adapterpb.Error_PERMANENT, kind == adapterpb.Error_GONE:
		return retryDecision{suspend: err.Error()}
	case kind == adapterpb.Error_DISCONNECTED:
		return retryDecision{}
	case kind == adapterpb.Error_BUSY:
		return retryDecision{wait: max(p.Interval, time.Second)}
	case interrupted:
		return retryDecision{mayHaveArrived: true}
	case failed >= p.Attempts:
		return retryDecision{suspend: fmt.Sprintf("gave up after %d retries: %v", p.Attempts, err), mayHaveArrived: true}
	default:
		factor := math.Pow(max(p.Backoff, 1), float64(failed))
		wait := min(float64(p.Interval)*factor, float64(maxRetryDelay))
		wait *= 1 + p.Jitter*(2*rand.Float64()-1)
		return retryDecision{wait: time.Duration(wait), counted: true, mayHaveArrived: true}
	}
}

// action is the next step for a listed or offered item.
type action int

const (
	noAction     action = iota // the item is suspended, kept at its source, or just settled
	deliverNew                 // the item has no fate yet
	deliverRest                // the intent is committed, but some ports do not have the message yet
	settleItem                 // delivered or discarded, and still at the source
	refuseItem                 // suspended: the broker must set the message aside
	confirmItem                // redelivered after it was settled: acknowledge it again
	checkRemoval               // listed after it was settled; see removals.go
	deferItem                  // a request whose key is just being forgotten: its sender must repeat it
)

// actionFor chooses an item's next step from its fate.
func actionFor(f *pb.Fate, kept, pushed bool) action {
	switch f.GetState() {
	case pb.Fate_UNKNOWN:
		return deliverNew
	case pb.Fate_INTENDED:
		return deliverRest
	case pb.Fate_DELIVERED, pb.Fate_DISCARDED:
		if kept && !hasReceipts(f) {
			return noAction
		}
		return settleItem
	case pb.Fate_SUSPENDED:
		if pushed {
			return refuseItem
		}
	case pb.Fate_SETTLED:
		if pushed {
			return confirmItem
		}
	}
	return noAction
}

// absence is the change to make to an item's fate when it is missing from complete listings.
type absence int

const (
	keepFate absence = iota
	// settleFate: an earlier owner has settled the item.
	settleFate
	// forgetFate: the item is gone, and every port has the message.
	forgetFate
	// suspendFate: the item is gone, but was not delivered to every port.
	suspendFate
	// noteGone: a suspended item has left its source. noteBack: it has reappeared.
	noteGone
	noteBack
)

// absent decides what to do about an item that has been missing for the given number of complete
// listings and the given time. One listing is not enough to forget a fate, because the items of
// a briefly unavailable directory must not become new. removes means that settling removes items
// from this source, so a missing delivered item must have been settled.
func absent(f *pb.Fate, removes bool, listings int, since, grace time.Duration) absence {
	switch f.GetState() {
	case pb.Fate_DELIVERED, pb.Fate_DISCARDED:
		if removes {
			return settleFate
		}
	case pb.Fate_INTENDED:
		if listings >= 2 {
			return suspendFate
		}
		return keepFate
	case pb.Fate_SUSPENDED:
		// An operator has to decide, even if the partner removes the file meanwhile.
		if listings >= 2 && since >= grace && !strings.HasSuffix(f.GetReason(), reasonSuffixGone) && f.GetReason() != reasonGone && f.GetReason() != reasonLeftOut {
			return noteGone
		}
		return keepFate
	}
	if listings >= 2 && since >= grace {
		return forgetFate
	}
	return keepFate
}
