package ledger

import (
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// Kinds of notes. A note records an operator's command, or an incident, that leaves no other trace in the ledger.
const (
	NoteBackup          = "backup-made"
	NoteExport          = "secrets-exported"
	NotePoll            = "location-polled"
	NoteAdapterUploaded = "adapter-uploaded"
	NoteQueuePut        = "queue-put"
	NoteQueuePurged     = "queue-purged"
	NoteQueueDeleted    = "queue-deleted"
	NoteResent          = "message-resent"
	NoteTested          = "endpoint-tested"
	NotePosition        = "position-set"
	NoteContentRead     = "content-read"
	NoteBatchClosed     = "batch-closed"
	NoteExited          = "adapter-exited"
)

// maxNote is the maximum length of a note's text, in bytes.
const maxNote = 1000

// TruncateNote shortens text to the length that a note may have.
func TruncateNote(text string) string { return plaintext.Cut(text, maxNote) }

// note records an operator's command as an event. Polls and queue puts go to the item events, so
// that a busy script does not evict the ownership history.
func (m *Machine) note(o *pb.Note) error {
	if len(o.GetText()) > maxNote {
		return fmt.Errorf("%w: note is too long (%d bytes)", ErrIllegal, len(o.GetText()))
	}
	e := &pb.Event{Kind: o.GetKind(), Subject: o.GetSubject(), GapMs: -1, Text: o.GetText()}
	switch o.GetKind() {
	case NoteQueuePurged, NoteQueueDeleted, NoteBackup, NoteExport, NoteTested, NotePosition, NoteAdapterUploaded:
		m.addEvent(&m.s.Events, e)
	case NotePoll, NoteQueuePut, NoteResent, NoteContentRead, NoteBatchClosed, NoteExited:
		m.addEvent(&m.s.ItemEvents, e)
	case NoteAcknowledged:
		return m.acknowledgeNotices(o.GetText())
	default:
		return fmt.Errorf("note of kind %q: %w", o.GetKind(), ErrUnknown)
	}
	return nil
}
