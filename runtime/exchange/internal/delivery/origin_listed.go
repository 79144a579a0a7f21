package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// listedItem is an item of a polled source. It is listed again until it is settled, so a failure
// needs no verdict.
type listedItem struct {
	wholeItem
	source SourceState
}

func (o *listedItem) Retains() bool { return true }

func (o *listedItem) Begin(ctx context.Context, a items.Action) (items.Action, error) {
	if a == items.DeliverAgain {
		o.recorder.uncounted = true
		return o.reuseKey(ctx, nil)
	}
	if a != items.CheckRemoval {
		return a, nil
	}
	key := o.recorder.key()
	content, err := o.readIfDifferent(ctx)
	if err != nil {
		return items.NoAction, err
	}
	if content == nil {
		o.recorder.log().Warn("item is still at the source although its removal was confirmed; it is not delivered again")
		o.source.NotRemoved(key, o.recorder.name())
		return items.NoAction, nil
	}
	return o.reuseKey(ctx, content)
}

// reuseKey forgets the earlier item that had this key. content may be nil.
func (o *listedItem) reuseKey(ctx context.Context, content *adapterpb.Content) (items.Action, error) {
	if o.fate.current() != nil {
		if err := o.fate.commit(ctx, forgetChange()); err != nil {
			return items.NoAction, fmt.Errorf("forget the earlier item with this key: %w", err)
		}
	}
	o.source.KeyReused(o.recorder.key())
	o.recorder.id = ""
	o.recorder.fresh = true
	o.content = content
	return items.DeliverNew, nil
}

// readIfDifferent reads a settled item that is listed again. It returns the content only on proof
// that it is a different item.
func (o *listedItem) readIfDifferent(ctx context.Context) (*adapterpb.Content, error) {
	was := o.source.RemovedContent(o.recorder.key())
	if was == 0 {
		return nil, nil
	}
	content, _, err := o.reader.take(ctx, nil)
	switch kind := ports.KindOf(err); {
	case err == nil && (content.GetGone() || items.ContentHash(content.GetParts()) != was && content.GetDigest() != was):
		return content, nil
	case err == nil, kind == adapterpb.Error_PERMANENT:
		return nil, nil
	case kind == adapterpb.Error_GONE:
		return nil, errEnded // the listing was stale
	case kind == adapterpb.Error_RETRYABLE && errors.As(err, new(*ports.AdapterError)):
		if _, giveUp := o.source.ReadFailed(o.recorder.key()); giveUp {
			return nil, nil
		}
	}
	return nil, fmt.Errorf("compare with the earlier item that had this key: %w", err)
}

func (o *listedItem) Read(ctx context.Context, mayStream func(*adapterpb.Content) bool) (content *adapterpb.Content, _ *growing.Content, err error) {
	content = o.content
	o.content = nil
	if content == nil {
		content, err = o.copy.find(ctx)
	}
	if content != nil || err != nil {
		return content, nil, err
	}
	return o.reader.take(ctx, mayStream)
}

func (o *listedItem) Describe(i *pb.Intend, m *Message) {
	if o.reader.file == "" { // a claim would have another hash than its message
		i.Content = o.reader.hash // for readIfDifferent
	}
	o.wholeItem.Describe(i, m)
}

func (o *listedItem) Settle(ctx context.Context) error {
	refusal, err := o.session.Settle(ctx, adapterpb.Verdict_VERDICT_DELIVERED, "")
	if err := settleError(refusal, err); err != nil {
		return err
	}
	o.reader.stayed = refusal == nil && !o.reader.gone
	return o.removed(ctx)
}

func (o *listedItem) removed(ctx context.Context) error {
	o.source.Removed(o.recorder.key(), cmp.Or(o.reader.hash, o.fate.current().GetContent()))
	return o.wholeItem.Settle(ctx)
}
