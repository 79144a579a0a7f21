package ledger

import (
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Kinds of notes: orders that leave no other trace in the ledger.
const (
	NoteBackup = "backup-made"
	NoteExport = "secrets-exported"
	NotePoll   = "location-polled"
	// These need VersionOfQueues.
	NoteQueuePut     = "queue-put"
	NoteQueuePurged  = "queue-purged"
	NoteQueueDeleted = "queue-deleted"
)

// maxNote bounds the text of a note, in bytes.
const maxNote = 1000

// note records an order. Polls go to the events of items: a script that polls often leaves the
// history of ownership alone.
func (m *Machine) note(o *pb.Note) error {
	if len(o.GetText()) > maxNote {
		return fmt.Errorf("%w: a note of %d bytes", ErrIllegal, len(o.GetText()))
	}
	switch o.GetKind() {
	case NoteQueuePurged, NoteQueueDeleted, NoteBackup, NoteExport:
		m.event(&pb.Event{Kind: o.GetKind(), GapMs: -1, Text: o.GetText()})
	case NotePoll, NoteQueuePut:
		m.itemEvent(&pb.Event{Kind: o.GetKind(), GapMs: -1, Text: o.GetText()})
	case NoteAcknowledged:
		return m.acknowledgeNotices(o.GetText())
	default:
		return fmt.Errorf("note of kind %q: %w", o.GetKind(), ErrUnknown)
	}
	return nil
}
