package intake

import (
	"slices"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// stabilizeFor is the longest that a poll stays unfinished while the adapter holds back new
// entries, for example files that are still growing.
const stabilizeFor = 10 * time.Minute

// fixedPoll tracks whether the latest poll of a location with a cron schedule has finished. The
// next poll may be a day away, so the ledger records an unfinished poll, and a new handler or
// owner repeats it.
type fixedPoll struct {
	requested time.Time // when the latest poll was requested
	listing   bool      // its listing is outstanding
	failed    bool      // a delivery since the last listing has left its item undelivered
	// interrupted means that the poll must be repeated. continues means that the next listing
	// inherits the remaining limits of the interrupted poll.
	interrupted, continues bool
}

// request records that a listing was requested.
func (p *fixedPoll) request(now time.Time) {
	p.requested = now
	p.listing = true
	p.continues = false
	p.interrupted = false
}

// repeat reports whether an interrupted poll must be repeated now, and records the request if so.
func (p *fixedPoll) repeat(now time.Time) bool {
	if !p.interrupted {
		return false
	}
	listed := !p.listing || p.continues
	p.request(now)
	p.continues = listed
	return true
}

// listed records a complete listing and returns the limit for its items.
func (p *fixedPoll) listed(used, fresh pollLimit) pollLimit {
	if !p.continues {
		used = fresh
	}
	p.listing = false
	p.failed = false
	p.continues = false
	return used
}

// unfinished reports whether the poll has work left. busy means that items are queued or in flight.
func (p *fixedPoll) unfinished(busy bool, leftOut []*adapterpb.LeftOut_Group, now time.Time) bool {
	heldBack := now.Sub(p.requested) < stabilizeFor && slices.ContainsFunc(leftOut, func(g *adapterpb.LeftOut_Group) bool {
		return !g.GetUnwanted() && g.GetSinceMs() >= p.requested.UnixMilli()
	})
	needsListing := p.listing || p.failed || p.interrupted
	return busy || heldBack || needsListing
}
