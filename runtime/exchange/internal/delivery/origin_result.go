package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// result is the origin of a port's result, and the slot of its fate; see respond_result.go.
type result struct {
	// send has made the call, as one of sends.
	sends *fanOut
	send  *portSend
	// journal and call are the result's own. call is nil for a plain response.
	journal  *journal
	call     *call
	response *kept.Copy

	// These are committed with the port's progress.
	state   pb.Progress_State
	fate    *pb.Fate
	keptOn  string
	missing bool

	mayBeStored bool
	finished    bool   // the port counts as delivered
	reason      string // of the result's suspension
}

func (f *fanOut) newResult(s *portSend, response *kept.Copy) *result {
	p := f.fate.current().ProgressAt(s.port)
	was := p.GetResult()
	response.Item.Context[itemcontext.ItemID] = f.journal.itemID()
	return &result{
		sends: f, send: s, response: response, state: p.GetState(), fate: was.GetFate(), keptOn: was.GetKeptOn(),
		mayBeStored: s.state == continuingChain,
	}
}

func (o *result) Begin(_ context.Context, a items.Action) (items.Action, error) { return a, nil }
func (o *result) Retains() bool                                                 { return false }
func (o *result) End(context.Context, error)                                    {}

func (o *result) Read(context.Context, func(*adapterpb.Content) bool) (*adapterpb.Content, *growing.Content, error) {
	return o.response.Content, nil, nil
}

// Describe records the content for probes, because the next response may differ.
func (o *result) Describe(i *pb.Intend, m *Message) {
	if i.Output == nil && len(i.Ports) > 0 {
		i.Output = outputOf(m)
	}
	if o.hasSender() {
		i.Request = &pb.RequestKey{} // so that the fate records the outcome
	}
}

func (o *result) Settle(ctx context.Context) error {
	if o.call != nil {
		if err := o.call.answerAtEnd(ctx); err != nil {
			return err
		}
	}
	if err := o.finish(ctx); err != nil {
		return err
	}
	o.journal.addEvent(Event{Kind: "settled"})
	return nil
}

// Reject leaves it to endChain to suspend the item.
func (o *result) Reject(ctx context.Context, r rejection) error {
	reason := r.Reason
	r.Reason = shortened(reason)
	// Without a result of the steps, a lookup's own message is what an operator can redirect.
	stepFailed := o.state == pb.Progress_UNSENT && o.fate == nil && r.processed == r.original
	if !stepFailed {
		if err := r.commit(); err != nil {
			return err
		}
	}
	if cfg := o.sends.cfg; cfg.ArchiveSuspended && !cfg.ArchiveAll && r.processed != nil {
		o.journal.archiveContent(ctx, r.original)
	}
	o.reason = reason
	o.journal.addEvent(Event{Kind: "suspended", Text: reason + "; resume or discard message " + o.journal.itemID()})
	return nil
}

func (o *result) hasSender() bool { return o.call != nil && o.call.responses.sender != nil }

// put finishes the port together with a delivered result, unless Settle still has work to do.
func (o *result) put(ctx context.Context, fate *pb.Fate) error {
	if fate.GetState() == pb.Fate_DELIVERED && !items.HasReceipts(fate) && !o.hasSender() {
		return o.finish(ctx)
	}
	was := o.fate
	o.fate = fate
	err := o.commit(ctx)
	if err != nil {
		o.fate = was
	}
	return err
}

func (o *result) draw(ctx context.Context, draws []*pb.Draw) (numbersByMessage, error) {
	drawn, err := o.sends.fate.commitDraws(ctx, draws)
	o.fate = ledger.WithDrawn(o.fate, drawn)
	return drawn, err
}

// commit commits the port's progress.
func (o *result) commit(ctx context.Context) error {
	r := &pb.Result{MessageId: o.response.Message, KeptOn: o.keptOn, Missing: o.missing}
	if o.fate != nil {
		r.Fate = ledger.Movable(o.fate, false)
	}
	change := o.sends.fate.progress(o.send.port, o.state, "")
	change.GetProgress().Result = r
	if err := o.sends.fate.commit(ctx, change); err != nil {
		return fmt.Errorf("record the result of send port %s: %w", o.send.port, err)
	}
	return nil
}

// finish commits, once, that the port is delivered.
func (o *result) finish(ctx context.Context) error {
	if o.finished {
		return nil
	}
	reply := o.sends.responses.outcomeOf(o.send, false)
	if o.hasSender() {
		reply = chainedReply(o.call.outcome(o.fate))
	}
	err := o.sends.commitFinished(ctx, o.send.port, reply)
	o.finished = err == nil
	return err
}

// store stores the response with all its properties, in place of any earlier one.
func (o *result) store(ctx context.Context, c kept.Copy) error {
	store := o.sends.responses.store.Responses()
	if store.Contents == nil {
		return errors.New("the location cannot store responses")
	}
	key := c.Item.GetKey()
	if store.Has(key) {
		if err := store.Contents.Remove(ctx, store.Record, key); err != nil {
			return err
		}
	}
	properties := maps.Clone(c.Item.GetContext())
	maps.Copy(properties, c.Content.GetContext())
	c.Item = &adapterpb.Item{Key: key, Size: c.Item.GetSize()}
	c.Content = &adapterpb.Content{Context: properties, Parts: c.Content.GetParts()}
	c.MayInline = true
	o.mayBeStored = true
	if err := store.Contents.Put(ctx, c); err != nil {
		return err
	}
	if o.state == pb.Progress_ANSWERED {
		o.locate(store)
	}
	if store.IsShared(key) {
		return nil
	}
	return store.Contents.Confirm(store.Record, key) // or the node would report it as an item that the ledger lacks
}

// storeAnswer stores a lookup's response if it can.
func (o *result) storeAnswer(ctx context.Context) error {
	if err := o.commit(ctx); err != nil { // first, or the stored response would pass for that of a call
		return err
	}
	if err := o.store(ctx, *o.response); err != nil {
		o.journal.log().Warn("cannot store the response; an interrupted delivery repeats the lookup", "error", err)
	}
	return nil
}

// locate notes whether only this node has the stored response.
func (o *result) locate(store items.Store) {
	o.keptOn = ""
	if !store.IsShared(o.response.Item.GetKey()) {
		o.keptOn = o.sends.responses.store.Node
	}
}

// load reads the stored response. It returns a *suspension if that is lost.
func (o *result) load(ctx context.Context, store items.Store) error {
	item := o.response.Item
	if !store.Has(item.GetKey()) {
		o.missing = true
		if err := o.commit(ctx); err != nil {
			return err
		}
		why := "the queue servers do not provide its response"
		if o.keptOn != "" {
			why = "its response was stored only on node " + o.keptOn
		}
		return o.lost(why + "; delivery resumes automatically when the location's owner has the response again")
	}
	_, content, err := store.Contents.Find(ctx, store.Record, item.GetKey())
	switch {
	case errors.Is(err, kept.ErrUnavailable), ctx.Err() != nil:
		return cmp.Or(err, ctx.Err())
	case err != nil:
		return o.lost("its stored response is unreadable: " + err.Error())
	case content == nil:
		return o.lost("its response is no longer stored")
	}
	sender := item.Context[senderProperty] // it has this delivery's deadline
	item.Context = maps.Clone(content.GetContext())
	item.Context[senderProperty] = sender
	o.response.Content = content
	return nil
}

func (o *result) lost(why string) error {
	reason := fmt.Sprintf("send port %q has the message, but %s; if the response is lost, discard the message, or repeat the call with `fairlead message resume %s --to %[1]s`",
		o.send.port, why, o.sends.journal.itemID())
	return &suspension{code: reasons.ChainFailed, reason: reason, final: true}
}

// discard removes the stored response of a finished result. If that fails, the location removes it later.
func (o *result) discard(ctx context.Context) {
	if !o.mayBeStored {
		return
	}
	store := o.sends.responses.store.Responses()
	if key := o.response.Item.GetKey(); store.Has(key) {
		_ = store.Contents.Remove(ctx, store.Record, key)
	}
}
