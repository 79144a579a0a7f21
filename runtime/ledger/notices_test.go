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
	for range maxNotices + 1 {
		record("prices", "file-replaced")
	}
	if few, many := len(NoticesOf(m.s, "mail", "possible-duplicate")), len(NoticesOf(m.s, "prices", "file-replaced")); few != 1 || many != maxNotices {
		t.Errorf("got %d and %d notices, want 1 and %d", few, many, maxNotices)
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
