package ledger

import (
	"fmt"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// LastGrant returns the running session that was granted a lease most recently, or nil.
func LastGrant(s *pb.State) (last *pb.Session) {
	for _, session := range s.GetSessions() {
		if !session.GetExpired() && session.GetGrantedAtMs() > last.GetGrantedAtMs() {
			last = session
		}
	}
	return last
}

// OutageNote returns the note with which a new leader records that the cluster had no quorum. It
// returns nil if the election ended before the leases did, because then no host has stopped.
func OutageNote(s *pb.State, now time.Time) *pb.Note {
	last := LastGrant(s)
	outage := now.UnixMilli() - last.GetGrantedAtMs()
	if last.GetLeaseMs() == 0 || outage <= last.GetLeaseMs() {
		return nil
	}
	return &pb.Note{
		Kind:    NoteTested, // released ledgers reject a new kind of note
		Subject: &pb.Subject{Kind: "cluster", OutageMs: outage},
		Text: fmt.Sprintf("the cluster had no quorum for %v, from %s; clustered hosts stopped when their leases expired",
			(time.Duration(outage) * time.Millisecond).Round(time.Second), time.UnixMilli(last.GetGrantedAtMs()).UTC().Format(time.RFC3339)),
	}
}
