package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A notice reports something about a delivery that an operator should know, such as a possible
// duplicate or a replaced file.

// NoteAcknowledged is the kind of note by which an operator acknowledges a port's notices. Its text
// is the port's name.
const NoteAcknowledged = "port-acknowledged"

const (
	// MaxNotices limits the notices of one kind at one port. Each such list has its own limit, so
	// that a port that replaces a file every second does not push out another port's duplicates.
	MaxNotices = 1000
	// noticeRetention is how long a list is retained after its newest notice.
	noticeRetention = 30 * 24 * time.Hour
	// versionOfMovedNotices is the first version in which notices follow a renamed port.
	versionOfMovedNotices = 7
)

// NoticesOf returns a port's notices of one kind, oldest first.
func NoticesOf(s *pb.State, port, kind string) []*pb.RecordedNotice {
	return s.GetNotices()[noticeKey(port, kind)].GetRecorded()
}

func noticeKey(port, kind string) string { return port + "/" + kind }

// recordNotice stores a notice in searchable form. It outlives the message's fate.
func (m *Machine) recordNotice(c *pb.FateChange) {
	maps.DeleteFunc(m.s.Notices, func(_ string, l *pb.Notices) bool {
		return m.at-l.Recorded[len(l.Recorded)-1].AtMs > noticeRetention.Milliseconds()
	})
	if m.s.Notices == nil {
		m.s.Notices = map[string]*pb.Notices{}
	}
	n := c.GetNotice()
	key := noticeKey(n.GetPort(), n.GetKind())
	recorded := &pb.RecordedNotice{AtMs: m.at, Location: m.locationOf(c.GetLocation()), Key: c.GetKey(), Notice: n}
	m.s.Notices[key] = &pb.Notices{Recorded: appendBounded(m.s.Notices[key].GetRecorded(), recorded, MaxNotices)}
	// An owner may still be finishing a send under the port's former name.
	if name := PortsOf(m.s).Renames()[n.GetPort()]; name != "" {
		m.renameNotices(n.GetPort(), name)
	}
}

// moveNotices gives the notices of removed ports to the ports that replace them. A port that is
// still deployed keeps its own.
func (m *Machine) moveNotices(ports formerNames, deployed map[string]string) {
	for _, name := range sortedKeys(ports) {
		for _, old := range ports[name] {
			if deployed[old] == "" {
				m.renameNotices(old, name)
			}
		}
	}
}

// renameNotices merges one port's notices into those of another.
func (m *Machine) renameNotices(from, to string) {
	if m.s.Version < versionOfMovedNotices {
		return
	}
	for _, key := range sortedKeys(m.s.Notices) {
		moved := m.s.Notices[key].Recorded
		kind := moved[0].Notice.GetKind()
		if key != noticeKey(from, kind) {
			continue
		}
		delete(m.s.Notices, key)
		all := slices.Clone(NoticesOf(m.s, to, kind))
		for _, r := range moved {
			r = proto.CloneOf(r) // readers may still hold the old value
			r.Notice.Port = to
			all = append(all, r)
		}
		slices.SortStableFunc(all, func(a, b *pb.RecordedNotice) int { return cmp.Compare(a.AtMs, b.AtMs) })
		m.s.Notices[noticeKey(to, kind)] = &pb.Notices{Recorded: all[max(0, len(all)-MaxNotices):]}
	}
}

// acknowledgeNotices marks all of a port's current notices as acknowledged.
func (m *Machine) acknowledgeNotices(port string) error {
	if m.s.Version < VersionOfProgress {
		return fmt.Errorf("note of kind %q: %w", NoteAcknowledged, ErrUnknown)
	}
	for _, l := range m.s.Notices {
		for i, r := range l.Recorded {
			if r.Notice.GetPort() == port && !r.Acknowledged {
				// Readers may still hold the old value.
				l.Recorded[i] = &pb.RecordedNotice{AtMs: r.AtMs, Location: r.Location, Key: r.Key, Notice: r.Notice, Acknowledged: true}
			}
		}
	}
	m.itemEvent(&pb.Event{Kind: NoteAcknowledged, Subject: &pb.Subject{Kind: "port", Name: port}, GapMs: -1, Text: port})
	return nil
}
