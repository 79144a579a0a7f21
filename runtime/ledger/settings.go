package ledger

import (
	"fmt"
	"maps"
	"strings"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// VersionOfSettings is the first version in which the ledger stores cluster-wide settings, which
// allows the lease TTL to change.
const VersionOfSettings = 4

// VersionOfSettingValues is the first version in which the ledger has values that override the
// node files.
const VersionOfSettingValues = 5

// setSettings replaces the values that override the node files. The event has only the values
// for display, because the others may be passwords.
func (m *Machine) setSettings(o *pb.SetSettings) error {
	old := m.s.GetSettings()
	switch {
	case m.s.Version < VersionOfSettingValues:
		return fmt.Errorf("%w: cluster-wide settings at ledger version %d", ErrIllegal, m.s.Version)
	case maps.Equal(o.GetValues(), old.GetValues()):
		return nil // a retry after an indeterminate result
	case o.GetRevision() != old.GetRevision():
		return fmt.Errorf("the cluster's settings were changed concurrently: %w", ErrStale)
	}
	var changes []string
	for _, key := range sortedKeys(o.GetValues()) {
		if o.GetValues()[key] == old.GetValues()[key] {
			continue
		}
		change := "set " + key
		if value, ok := o.GetShown()[key]; ok && !HasBasicJournal(m.s) {
			change += "=" + value
		}
		changes = append(changes, TruncateNote(change))
	}
	for _, key := range sortedKeys(old.GetValues()) {
		if _, stillSet := o.GetValues()[key]; !stillSet {
			changes = append(changes, "unset "+key)
		}
	}
	m.s.Settings = &pb.Settings{Profile: old.GetProfile(), Values: maps.Clone(o.GetValues()), Revision: old.GetRevision() + 1}
	m.event(&pb.Event{Kind: "cluster-set", Text: strings.Join(changes, ", ")})
	return nil
}

// setCluster changes the cluster's profile. Package ownership explains why the TTL can safely
// change while nodes hold leases.
func (m *Machine) setCluster(o *pb.SetCluster) error {
	was := m.s.GetSettings().GetProfile()
	switch {
	case o.GetProfile() == "" || m.s.Version < VersionOfSettings:
		return fmt.Errorf("%w: cannot set the cluster's profile to %q at ledger version %d", ErrIllegal, o.GetProfile(), m.s.Version)
	case o.GetFirst() && was != "":
		return fmt.Errorf("record initial profile %s: the profile is already %s: %w", o.GetProfile(), was, ErrStale)
	case o.GetProfile() == was:
		return nil // a retry after an indeterminate result
	}
	for _, s := range m.s.Sessions {
		// Without a lease's TTL, the leader could not tell how long to wait for it under a new profile.
		unknownTTL := s.Granted > 0 && s.LeaseMs == 0
		if !s.Expired && unknownTTL {
			return fmt.Errorf("set the profile: %s holds a lease granted before ledger version %d: %w", s.Node, VersionOfLeases, ErrStale)
		}
	}
	old := m.s.GetSettings()
	m.s.Settings = &pb.Settings{Profile: o.GetProfile(), Values: old.GetValues(), Revision: old.GetRevision()}
	text := "profile " + o.GetProfile()
	if was != "" {
		text += ", previously " + was
	}
	m.event(&pb.Event{Kind: "cluster-set", Text: text})
	return nil
}

// forgetLeaseLengths clears the TTLs of expired sessions so that all replicas match. Replicas
// that ran an older version never stored them.
func (m *Machine) forgetLeaseLengths() {
	for _, s := range m.s.Sessions {
		if s.Expired {
			s.LeaseMs = 0
		}
	}
}

// trackLongestLease maintains the longest TTL among an incarnation's leases that may still be
// valid. It must be called before the grant is stored in the session.
func (m *Machine) trackLongestLease(s *pb.Session, g *pb.Grant) {
	if m.s.Version < VersionOfSettings {
		return
	}
	// A shorter lease does not end the longer one that the node may still be relying on.
	if s.LeaseMs > g.GetLeaseMs() {
		s.LongerMs = max(s.LongerMs, s.LeaseMs)
		s.LongerGranted = s.Granted
	}
	// The longer lease stops mattering once the new one outlasts it, or the leader has seen it end.
	if s.LongerMs <= g.GetLeaseMs() || s.LongerGranted <= g.GetEnded() {
		s.LongerMs = 0
		s.LongerGranted = 0
	}
}

// LongestLease returns the longest TTL among an incarnation's leases that may still be valid. It
// returns 0 if no lease was granted or the grant did not include a TTL.
func LongestLease(s *pb.Session) time.Duration {
	return time.Duration(max(s.GetLeaseMs(), s.GetLongerMs())) * time.Millisecond
}

// ExpiryWait returns how long another node must wait after applying a grant before the lease is
// certain to have expired. It assumes that clock rates differ by less than 10%.
func ExpiryWait(lease time.Duration) time.Duration { return lease + lease/10 }

// mayHoldLease reports whether one of the incarnation's leases may still be valid after the wait
// that the leader reports.
func (m *Machine) mayHoldLease(s *pb.Session, e *pb.Expire) bool {
	waited := time.Duration(e.GetWaitedMs()) * time.Millisecond
	return m.s.Version >= VersionOfSettings && waited < ExpiryWait(LongestLease(s))
}
