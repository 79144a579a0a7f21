package delivery

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// part is one of the messages into which steps have split an item. The item answers to its own
// origin once all parts are finished.
type part struct {
	journal *journal
	entry   *partEntry
	m       *Message
}

func (o *part) Begin(_ context.Context, a items.Action) (items.Action, error) { return a, nil }
func (o *part) Describe(*pb.Intend, *Message)                                 {}
func (o *part) Retains() bool                                                 { return false }
func (o *part) End(context.Context, error)                                    {}

func (o *part) Read(context.Context, func(*adapterpb.Content) bool) (*adapterpb.Content, *growing.Content, error) {
	return &adapterpb.Content{Context: o.m.GetContext(), Parts: o.m.GetParts()}, nil, nil
}

func (o *part) Settle(context.Context) error {
	o.entry.finish()
	o.journal.addEvent(Event{Kind: "settled"})
	return nil
}

func (o *part) Reject(_ context.Context, r rejection) error {
	o.journal.log().Warn("part suspended", "reason", r.Reason, "part_of", o.journal.partOf)
	text := r.Reason + "; resume or discard message " + o.journal.partOf
	r.Reason = shortened(r.Reason)
	if err := r.commit(); err != nil {
		return err
	}
	o.journal.addEvent(Event{Kind: "suspended", Text: text})
	return nil
}
