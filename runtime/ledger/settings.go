package ledger

import (
	"fmt"
	"maps"
	"strings"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// VersionOfSettings is the first version in which the ledger has the settings of the cluster as
// a whole, so that the length of leases may change.
const VersionOfSettings = 4

// VersionOfSettingValues is the first version in which the ledger has values that override the
// node files.
const VersionOfSettingValues = 5

// setSettings replaces the values that override the node files. The event lists only keys,
// because a value may be a password.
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
		if o.GetValues()[key] != old.GetValues()[key] {
			changes = append(changes, "set "+key)
		}
	}
	for _, key := range sortedKeys(old.GetValues()) {
		if _, kept := o.GetValues()[key]; !kept {
			changes = append(changes, "unset "+key)
		}
	}
	m.s.Settings = &pb.Settings{Profile: old.GetProfile(), Values: maps.Clone(o.GetValues()), Revision: old.GetRevision() + 1}
	m.event(&pb.Event{Kind: "cluster-set", Text: strings.Join(changes, ", ")})
	return nil
}

// setCluster changes the cluster's settings. Package ownership explains why the length of leases
// may change while nodes hold some.
func (m *Machine) setCluster(o *pb.SetCluster) error {
	was := m.s.GetSettings().GetProfile()
	switch {
	case o.GetProfile() == "" || m.s.Version < VersionOfSettings:
		return fmt.Errorf("%w: the cluster's profile cannot be %q at version %d of the ledger", ErrIllegal, o.GetProfile(), m.s.Version)
	case o.GetFirst() && was != "":
		return fmt.Errorf("note the profile %s: it is %s: %w", o.GetProfile(), was, ErrStale)
	case o.GetProfile() == was:
		return nil // the same order, proposed again after an unclear answer
	}
	for _, s := range m.s.Sessions {
		if !s.Expired && s.Granted > 0 && s.LeaseMs == 0 {
			return fmt.Errorf("set the profile: %s holds a lease from before version %d of the ledger: %w", s.Node, VersionOfLeases, ErrStale)
		}
	}
	old := m.s.GetSettings()
	m.s.Settings = &pb.Settings{Profile: o.GetProfile(), Values: old.GetValues(), Revision: old.GetRevision()}
	text := "profile " + o.GetProfile()
	if was != "" {
		text += ", before " + was
	}
	m.event(&pb.Event{Kind: "cluster-set", Text: text})
	return nil
}

// forgetLeaseLengths makes replicas equal: those of nodes that ran an earlier version lack the lengths
// of leases that have ended.
func (m *Machine) forgetLeaseLengths() {
	for _, s := range m.s.Sessions {
		if s.Expired {
			s.LeaseMs = 0
		}
	}
}

// trackLongestLease keeps the longest lease of an incarnation that may still run. It is called before
// the grant itself is noted.
func (m *Machine) trackLongestLease(s *pb.Session, g *pb.Grant) {
	if m.s.Version < VersionOfSettings {
		return
	}
	if s.LeaseMs > g.GetLeaseMs() {
		s.LongerMs, s.LongerGranted = max(s.LongerMs, s.LeaseMs), s.Granted
	}
	if s.LongerMs <= g.GetLeaseMs() || s.LongerGranted <= g.GetEnded() {
		s.LongerMs, s.LongerGranted = 0, 0
	}
}

// LongestLease returns the longest lease of an incarnation that may still run; 0: none was
// granted, or the grant does not name its length.
func LongestLease(s *pb.Session) time.Duration {
	return time.Duration(max(s.GetLeaseMs(), s.GetLongerMs())) * time.Millisecond
}

// ExpiryWait returns when a lease has certainly ended, as the time since its grant was applied
// on another node: two clocks differ by less than a tenth.
func ExpiryWait(lease time.Duration) time.Duration { return lease + lease/10 }

// mayHoldLease reports whether a lease of the incarnation may still run when the leader has waited
// as long as it says.
func (m *Machine) mayHoldLease(s *pb.Session, e *pb.Expire) bool {
	waited := time.Duration(e.GetWaitedMs()) * time.Millisecond
	return m.s.Version >= VersionOfSettings && waited < ExpiryWait(LongestLease(s))
}
