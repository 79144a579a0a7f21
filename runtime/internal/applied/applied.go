// Package applied turns an applied ledger entry into the journal's records. It depends only on the entry,
// so every node stores the same.
package applied

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// JournalEntry returns the records that an entry carries, its events, and the outcomes that it decides.
func JournalEntry(e ledger.Entry) journal.Entry {
	at := time.UnixMilli(e.AtMs)
	var derived []*journalpb.Record
	for _, item := range e.Decided {
		derived = append(derived, outcome.CommandRows(item, at)...)
	}
	for _, event := range e.Events {
		derived = append(derived, &journalpb.Record{AtNs: at.UnixNano(), Kind: &journalpb.Record_Event{Event: withoutErrorText(event)}})
	}
	return journal.Entry{
		Position: journal.Position{Cluster: e.Cluster, Index: e.Index}, After: e.After, AtMs: e.AtMs, Partial: e.Partial,
		Records: append(slices.Clip(e.Records), journal.Encode(derived...)...),
	}
}

// withoutErrorText replaces a text that may quote a message's content, because the journal cannot erase it.
func withoutErrorText(e *pb.Event) *pb.Event {
	var text string
	switch subject := e.GetSubject(); e.GetKind() {
	case "item-suspended":
		text = "location " + subject.GetName() + ", message " + subject.GetMessage()
	case "attention-needed", "attention-over":
		text = "alert " + subject.GetAlertKey()
	case "group-failed":
		text = "group " + e.GetGroup()
	default:
		return e
	}
	e = proto.CloneOf(e)
	e.Text = text
	return e
}
