package ledger

import (
	"errors"
	"testing"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// leases plays grants and expiries for one incarnation.
type leases struct {
	t *testing.T
	m *Machine
	i uint64
}

func newLeases(t *testing.T, version uint32) *leases {
	t.Helper()
	l := &leases{t: t, m: NewMachine()}
	l.must(&pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: version}}})
	l.must(&pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{Session: &pb.Session{Incarnation: "a1", Node: "a", Machine: MachineVersion}}}})
	return l
}

func (l *leases) apply(c *pb.Command) error {
	l.i++
	return l.m.Apply(l.i, c)
}

func (l *leases) must(c *pb.Command) {
	l.t.Helper()
	if err := l.apply(c); err != nil {
		l.t.Fatalf("entry %d: %v", l.i, err)
	}
}

func (l *leases) grant(lease time.Duration, ended uint64) {
	l.t.Helper()
	l.must(&pb.Command{Kind: &pb.Command_Grant{Grant: &pb.Grant{Incarnations: []string{"a1"}, LeaseMs: lease.Milliseconds(), Ended: ended}}})
}

func (l *leases) want(longest time.Duration) {
	l.t.Helper()
	if got := LongestLease(l.m.State().GetSessions()["a1"]); got != longest {
		l.t.Errorf("entry %d: the longest lease that may still run is %v, want %v", l.i, got, longest)
	}
}

func expireAfter(granted uint64, waited time.Duration) *pb.Command {
	return &pb.Command{Kind: &pb.Command_Expire{Expire: &pb.Expire{Incarnation: "a1", Granted: granted, WaitedMs: waited.Milliseconds()}}}
}

func TestLongerLeaseCountsUntilExpired(t *testing.T) {
	l := newLeases(t, MachineVersion)
	l.grant(8*time.Second, 0)
	long := l.i
	l.grant(1500*time.Millisecond, 0)
	l.want(8 * time.Second)
	l.grant(1200*time.Millisecond, 0)
	between := l.i - 1
	l.want(8 * time.Second)
	l.grant(1200*time.Millisecond, long)
	l.want(8 * time.Second) // the 1.5 s lease may still be valid, and the state keeps one bound for all leases
	l.grant(1200*time.Millisecond, between)
	l.want(1200 * time.Millisecond)

	l.grant(8*time.Second, 0)
	l.grant(time.Second, 0)
	l.grant(10*time.Second, 0) // outlasts all earlier leases
	l.want(10 * time.Second)
	if s := l.m.State().GetSessions()["a1"]; s.LongerMs != 0 {
		t.Errorf("a lease of %d ms is still tracked although a later one is longer", s.LongerMs)
	}
}

func TestExpireWaitsForLongestLease(t *testing.T) {
	l := newLeases(t, MachineVersion)
	l.grant(8*time.Second, 0)
	l.grant(time.Second, 0)
	granted := l.i
	for _, early := range []time.Duration{0, 1100 * time.Millisecond, 8799 * time.Millisecond} {
		if err := l.apply(expireAfter(granted, early)); !errors.Is(err, ErrStale) {
			t.Errorf("expired after %v: %v", early, err)
		}
	}
	// Snapshots include the bound, so that future leaders have it.
	data, err := encodeSnapshot(l.m.State())
	if err != nil {
		t.Fatal(err)
	}
	if l.m, err = decodeSnapshot(data); err != nil {
		t.Fatal(err)
	}
	if err := l.apply(expireAfter(granted, 8799*time.Millisecond)); !errors.Is(err, ErrStale) {
		t.Errorf("expired too early after a snapshot: %v", err)
	}
	l.must(expireAfter(granted, 8800*time.Millisecond))
}

func TestProfileChangeRequiresLeasesWithTTL(t *testing.T) {
	set := func(profile string, first bool) *pb.Command {
		return &pb.Command{Kind: &pb.Command_SetCluster{SetCluster: &pb.SetCluster{Profile: profile, First: first}}}
	}
	l := newLeases(t, VersionOfSettings-1)
	if err := l.apply(set("wan", false)); !errors.Is(err, ErrIllegal) {
		t.Errorf("set at an earlier version: %v", err)
	}
	l.grant(0, 0) // as a leader of an earlier version does
	l.must(&pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: VersionOfSettings}}})
	if err := l.apply(set("lan", true)); !errors.Is(err, ErrStale) {
		t.Errorf("set while a lease is of unknown length: %v", err)
	}
	l.grant(time.Second, 0)
	l.must(set("lan", true))
	if err := l.apply(set("wan", true)); !errors.Is(err, ErrStale) {
		t.Errorf("a second first profile: %v", err)
	}
	c := set("wan", false)
	c.By = "ada on node-a"
	l.must(c)
	l.must(c) // retried after an indeterminate result
	events := l.m.State().GetEvents()
	last := events[len(events)-1]
	if l.m.State().GetSettings().GetProfile() != "wan" || last.GetKind() != "cluster-set" || last.GetBy() != "ada on node-a" || last.GetText() != "profile wan, previously lan" {
		t.Errorf("settings %v, last event %v", l.m.State().GetSettings(), last)
	}
	if events[len(events)-2].GetText() != "profile lan" {
		t.Errorf("the event before is %v", events[len(events)-2])
	}
}

// Version 2 does not store lease TTLs, but a current leader includes them anyway while nothing
// is deployed.
func TestMixedVersionReplicasAgreeAfterUpgrade(t *testing.T) {
	l := newLeases(t, 2)
	l.must(&pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{Session: &pb.Session{Incarnation: "b1", Node: "b", Machine: MachineVersion}}}})
	l.must(&pb.Command{Kind: &pb.Command_Grant{Grant: &pb.Grant{Incarnations: []string{"a1", "b1"}, LeaseMs: 1500}}})
	l.must(expire("b1", l.i)) // and the node does not come back
	data, err := encodeSnapshot(l.m.State())
	if err != nil {
		t.Fatal(err)
	}
	older, err := decodeSnapshot(data)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range older.s.Sessions {
		s.LeaseMs = 0
	}
	for _, c := range []*pb.Command{
		{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: MachineVersion}}},
		{Kind: &pb.Command_Grant{Grant: &pb.Grant{Incarnations: []string{"a1"}, LeaseMs: 1500, Count: true}}},
	} {
		l.must(c)
		if err := older.Apply(l.i, c); err != nil {
			t.Fatal(err)
		}
	}
	if l.m.Digest() != older.Digest() {
		t.Error("the last node to be upgraded would lose its groups, because its digest differs")
	}
}

func setSettings(revision uint64, values map[string]string) *pb.Command {
	return &pb.Command{Kind: &pb.Command_SetSettings{SetSettings: &pb.SetSettings{Values: values, Revision: revision}}}
}

func TestSetSettingsRequiresVersionAndRevision(t *testing.T) {
	values := map[string]string{"notify.url": `"https://chat.example/key"`}
	if err := newLeases(t, VersionOfSettingValues-1).apply(setSettings(0, values)); !errors.Is(err, ErrIllegal) {
		t.Errorf("at an earlier version: %v", err)
	}
	l := newLeases(t, VersionOfSettingValues)
	l.must(setSettings(0, values))
	l.must(setSettings(0, values)) // a retry
	if err := l.apply(setSettings(0, nil)); !errors.Is(err, ErrStale) {
		t.Errorf("a change that is based on an old revision: %v", err)
	}
	if events := l.m.State().GetEvents(); events[len(events)-1].GetText() != "set notify.url" {
		t.Errorf("the event is %v", events[len(events)-1])
	}
	l.must(&pb.Command{Kind: &pb.Command_SetCluster{SetCluster: &pb.SetCluster{Profile: "wan"}}})
	if s := l.m.State().GetSettings(); s.GetRevision() != 1 || len(s.GetValues()) != 1 {
		t.Errorf("after a change of the profile: %v", s)
	}
}

func TestSettingsEventHasOnlyTheShownValuesThatChanged(t *testing.T) {
	l := newLeases(t, VersionOfSettingValues)
	l.must(setSettings(0, map[string]string{"notify.from": `"a@example.com"`}))
	c := setSettings(1, map[string]string{"notify.from": `"a@example.com"`, "notify.password": `"s3cret"`, "journal.max_age": `"1h"`})
	c.GetSetSettings().Shown = map[string]string{"notify.from": "a@example.com", "notify.password": "(hidden)", "journal.max_age": "1h"}
	l.must(c)
	if events := l.m.State().GetEvents(); events[len(events)-1].GetText() != "set journal.max_age=1h, set notify.password=(hidden)" {
		t.Errorf("the event is %v", events[len(events)-1])
	}
}
