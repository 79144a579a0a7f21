package delivery

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// pushedItem is a broker's message. Every offer needs a verdict.
type pushedItem struct {
	wholeItem
	// original means that a verdict reaches the broker's own message, and not a recalled copy.
	original bool
}

func (o *pushedItem) Retains() bool { return true }

func (o *pushedItem) Begin(ctx context.Context, a items.Action) (items.Action, error) {
	switch a {
	case items.RefuseItem:
		return items.NoAction, o.verdict(ctx, adapterpb.Verdict_VERDICT_SUSPENDED, o.fate.current().GetReason())
	case items.ConfirmItem:
		return items.NoAction, o.verdict(ctx, adapterpb.Verdict_VERDICT_DELIVERED, "")
	}
	return a, nil
}

func (o *pushedItem) Settle(ctx context.Context) error {
	if err := o.verdict(ctx, adapterpb.Verdict_VERDICT_DELIVERED, ""); err != nil {
		return err
	}
	return o.wholeItem.Settle(ctx)
}

func (o *pushedItem) Reject(ctx context.Context, r rejection) error {
	r.Outstanding = o.original
	if err := o.wholeItem.Reject(ctx, r); err != nil {
		return err
	}
	return o.verdict(ctx, adapterpb.Verdict_VERDICT_SUSPENDED, o.fate.current().GetReason())
}

func (o *pushedItem) End(ctx context.Context, err error) {
	if isFailure(ctx, err) { // without a verdict, the broker would not redeliver the message
		_, _ = o.session.Settle(ctx, adapterpb.Verdict_VERDICT_RETRY, "")
	}
}

// verdict gives the broker a final verdict, and commits its confirmation for an outstanding item.
func (o *pushedItem) verdict(ctx context.Context, v adapterpb.Verdict, reason string) error {
	refusal, err := o.session.Settle(ctx, v, reason)
	confirmed := err == nil && refusal == nil
	outstanding := o.original && o.fate.current().IsOutstanding()
	if confirmed && outstanding {
		// If this fails, the item merely stays outstanding.
		_ = o.fate.commit(ctx, &pb.FateChange{Change: &pb.FateChange_Acknowledged{Acknowledged: &pb.Acknowledged{}}})
		o.fate.store.Table.ApplyCommand(o.journal.key()) // the commit may have replaced a command's result in the table
	}
	return settleError(refusal, err)
}
