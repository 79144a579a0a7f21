package commands

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/view"
)

const (
	// journalWait is how long a drain or removal waits for the remaining members to copy the journal.
	journalWait = 30 * time.Second
	journalPoll = 500 * time.Millisecond
)

// drainWarnings describes the data that would be lost with a drained node's disk.
func (rn *Runner) drainWarnings(ctx context.Context, name string) (warnings []string) {
	r := rn.cfg.View.Reports(ctx)[name]
	if r.Journal != nil && !rn.awaitJournalCopies(ctx, name, r.Journal.Spans) {
		warnings = append(warnings, "The journal of "+name+" has receipts and events that no remaining member has. "+
			"Keep its data directory until another member has copied them; repeat the drain to check. Or save them with `fairlead backup` on "+name+".")
	}
	since := r.Originals.Oldest
	if outputs := r.Outputs.Oldest; since.IsZero() || !outputs.IsZero() && outputs.Before(since) {
		since = outputs
	}
	if !since.IsZero() {
		warnings = append(warnings, "Only "+name+" has the stored content of the messages that it has handled since "+since.UTC().Format(time.RFC3339)+". "+
			"Without its data directory, they cannot be viewed or resent. Before you replace it, save what you need with `fairlead message content`.")
	}
	return warnings
}

// removalWarnings is drainWarnings for a stopped node, which cannot be asked.
func (rn *Runner) removalWarnings(ctx context.Context, removal *pb.SetNode) (warnings []string) {
	name := removal.GetNode()
	var lastSeen journal.Spans
	for _, r := range rn.cfg.View.Reports(ctx) {
		if r.Journal != nil {
			lastSeen = journal.Join(lastSeen, r.Journal.Peers[name])
		}
	}
	if !rn.awaitJournalCopies(ctx, name, lastSeen) {
		warnings = append(warnings, "The journal of "+name+" had receipts and events that no remaining member has. "+
			"If you still have its data directory, move only raft and tls out of it, and join the node again so that the others copy them.")
	}
	if !removal.GetNoHistory() && rn.storesContent() {
		warnings = append(warnings, "Any content that "+name+" stored for locations with track: content can no longer be viewed or resent. "+
			"Keep its data directory if you may need that content.")
	}
	return warnings
}

func (rn *Runner) storesContent() (stores bool) {
	rn.cfg.Deployed.View(func(s *pb.State) {
		d := rn.cfg.Deployed.Of(s)
		if d == nil {
			return
		}
		for _, l := range d.ReceiveLocations {
			stores = stores || l.Track == config.TrackContent
		}
	})
	return stores
}

// awaitJournalCopies reports whether the remaining members have the entries of a node that leaves.
func (rn *Runner) awaitJournalCopies(ctx context.Context, leaving string, spans journal.Spans) bool {
	wait := journalWait
	if deadline, ok := ctx.Deadline(); ok { // the reply must still reach the caller
		wait = min(wait, time.Until(deadline)/2)
	}
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for len(spans) > 0 {
		holders := rn.lastingJournals(leaving, rn.cfg.View.Reports(ctx))
		if len(journal.Lacking(spans, time.Now(), holders...)) == 0 {
			break
		}
		if len(holders) == 0 || !pause.For(waiting, journalPoll) {
			return false
		}
	}
	return true
}

// lastingJournals returns the journals of the members that stay. A witness keeps only a week, and
// a drained member may be about to leave too.
func (rn *Runner) lastingJournals(leaving string, reports map[string]view.Report) (holders []*journal.Report) {
	rn.cfg.Ledger.View(func(s *pb.State) {
		for name, session := range planning.NewestSessions(s) {
			j := reports[name].Journal
			stays := name != leaving && s.GetNodes()[name].GetOrder() != pb.SetNode_DRAIN
			if stays && session.GetRole() != "witness" && j != nil && j.WriteError == "" {
				holders = append(holders, j)
			}
		}
	})
	return holders
}
