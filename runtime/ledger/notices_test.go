package ledger

import (
	"errors"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestNoticesAreLimitedPerPortAndExpire(t *testing.T) {
	m := NewMachine()
	record := func(port, kind string) {
		m.recordNotice(&pb.FateChange{Change: &pb.FateChange_Notice{Notice: &pb.Notice{Port: port, Kind: kind}}})
	}
	record("mail", "possible-duplicate")
	for range MaxNotices + 1 {
		record("prices", "file-replaced")
	}
	if few, many := len(NoticesOf(m.s, "mail", "possible-duplicate")), len(NoticesOf(m.s, "prices", "file-replaced")); few != 1 || many != MaxNotices {
		t.Errorf("got %d and %d notices, want 1 and %d", few, many, MaxNotices)
	}
	m.at += noticeRetention.Milliseconds() + 1
	if record("erp", "file-replaced"); len(m.s.Notices) != 1 {
		t.Errorf("%d lists remain, want only the new one", len(m.s.Notices))
	}
}

// Replicas of the previous version refuse the note, so this version must too until the upgrade.
func TestAcknowledgmentRequiresUpgrade(t *testing.T) {
	m := NewMachine()
	m.s.Version = VersionOfProgress - 1
	if err := m.note(&pb.Note{Kind: NoteAcknowledged, Text: "erp"}); !errors.Is(err, ErrUnknown) {
		t.Errorf("got %v, want ErrUnknown", err)
	}
}

func TestNoticesFollowRenames(t *testing.T) {
	const kind = "possible-duplicate"
	for version, holder := range map[uint32]string{versionOfMovedNotices - 1: "old", versionOfMovedNotices: "new"} {
		m := NewMachine()
		m.s.Version = version
		deploy := func(port string) {
			do(t, m, &pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{
				Version: m.version() + 1, Layout: &pb.Layout{PortHosts: map[string]string{port: "host"}},
				Destinations: destinationsAt(map[string]uint64{port: realFolder}),
			}}})
		}
		want := func(port string, count int) {
			t.Helper()
			got := NoticesOf(m.s, port, kind)
			if len(got) != count || len(m.s.Notices) != 1 {
				t.Fatalf("version %d: got %v, want only %d notices at %s", version, m.s.Notices, count, port)
			}
			if err := m.acknowledgeNotices(port); err != nil || !got[count-1].Acknowledged {
				t.Errorf("version %d: the notice at %s was not acknowledged: %v", version, port, err)
			}
		}
		notice := &pb.FateChange{Change: &pb.FateChange_Notice{Notice: &pb.Notice{Port: "old", Kind: kind}}}
		deploy("old")
		m.recordNotice(notice)
		deploy("new")
		want(holder, 1)
		m.recordNotice(notice) // from an owner that still runs the earlier deployment
		want(holder, 2)
		deploy("old")
		want("old", 2)
	}
}
