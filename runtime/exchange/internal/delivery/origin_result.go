package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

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
	// recorder, own and call are those of the result's delivery. call is nil for a plain response.
	recorder *recorder
	own      *itemFate
	call     *call
	response *kept.Copy

	// These are committed with the port's progress. state applies while no port may have the result.
	state   pb.Progress_State
	fate    *pb.Fate
	keptOn  string
	missing bool
	// hash identifies the response from which the result is made. It is 0 if unknown.
	hash uint64
	// lookupHash is 0 for a call; see respond_lookup.go.
	lookupHash uint64

	mayBeStored bool
	finished    bool   // the port counts as delivered
	reason      string // of the result's suspension
}

func (f *fanOut) newResult(s *portSend, response *kept.Copy) *result {
	p := f.fate.current().ProgressAt(s.port)
	was := p.GetResult()
	response.Item.Context[itemcontext.ItemID] = f.recorder.itemID()
	return &result{
		sends: f, send: s, response: response, state: p.GetState(), fate: was.GetFate(), keptOn: was.GetKeptOn(),
		hash: was.GetFate().GetContent(), lookupHash: was.GetLookupHash(), mayBeStored: s.state == continuingChain,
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
	o.sends.recorder.rows.add(forPort(o.send.port, o.recorder.rows.takeRest())...)
	if err := o.finish(ctx); err != nil {
		return err
	}
	o.own.recordEnd("settled", "")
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
	if cfg := o.sends.cfg; cfg.ArchiveAll || cfg.ArchiveSuspended && r.processed != nil {
		o.recorder.archiveContent(ctx, r.original)
	}
	o.reason = reason
	o.recorder.addEvent(Event{Kind: "suspended", Text: reason + "; resume or discard message " + o.recorder.itemID()})
	return nil
}

func (o *result) hasSender() bool { return o.call != nil && o.call.responses.sender != nil }

// put finishes the port together with a delivered result, unless Settle still has work to do.
func (o *result) put(ctx context.Context, fate *pb.Fate, rows []row) error {
	o.sends.recorder.rows.add(forPort(o.send.port, rows)...)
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

// isKept reports whether a later delivery must continue with this very response.
func (o *result) isKept() bool {
	return o.state == pb.Progress_ANSWERED || items.IsPartlySent(o.fate)
}

// commit commits the port's progress.
func (o *result) commit(ctx context.Context) error {
	state := o.state
	r := &pb.Result{MessageId: o.response.Message, Missing: o.missing, LookupHash: o.lookupHash}
	if o.isKept() {
		state = pb.Progress_ANSWERED
		r.KeptOn = o.keptOn
	}
	if o.fate != nil {
		details := o.fate.Details()
		details.Content = o.hash
		r.Fate = ledger.Movable(o.fate, false)
		r.Fate.SetDetails(details)
	}
	change := o.sends.fate.progress(o.send.port, state, "")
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

// keep stores the response that the port has just given, and commits that it has responded.
func (o *result) keep(ctx context.Context) error {
	o.hash = items.ContentHash(o.response.Content.GetParts())
	o.lookupHash = 0
	if o.send.wasLookup() {
		o.lookupHash = o.answerHash()
	}
	if !o.send.wasLookup() || items.IsPartlySent(o.fate) {
		o.state = pb.Progress_ANSWERED
		if err := o.store(ctx); err != nil {
			return err
		}
		return o.commit(ctx)
	}
	// A lookup is committed first, because the next owner takes an uncommitted response for that of a call.
	o.state = pb.Progress_UNSENT
	if err := o.commit(ctx); err != nil || o.onlyReplies() {
		return err
	}
	return o.store(ctx)
}

// onlyReplies reports whether the result goes to the sender of a request, and to no port.
func (o *result) onlyReplies() bool {
	hasPorts := len(o.sends.ports.Policy(o.send.port).ResponseTo) > 0 || len(o.fate.GetPending()) > 0
	return !hasPorts && o.sends.responses.repliesFrom(o.send.port)
}

// store returns once the response is stored. One that can never fit continues from the spool, and counts
// as missing if that is interrupted.
func (o *result) store(ctx context.Context) error {
	err := o.sends.responses.storeResponse(ctx, *o.response, o.tryStore)
	if errors.Is(err, kept.ErrTooLarge) {
		return nil
	}
	return err
}

// tryStore stores the response with all its properties, in place of any earlier one.
func (o *result) tryStore(ctx context.Context, c kept.Copy) error {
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
	o.locate(store)
	if store.IsShared(key) {
		return nil
	}
	return store.Contents.Confirm(store.Record, key) // or the node would report it as an item that the ledger lacks
}

// locate notes whether only this node has the stored response.
func (o *result) locate(store items.Store) {
	o.keptOn = ""
	if !store.IsShared(o.response.Item.GetKey()) {
		o.keptOn = o.sends.responses.store.Node
	}
}

// load reads the stored response. If that is lost, it returns a *lostAnswer or a *suspension.
func (o *result) load(ctx context.Context, store items.Store) error {
	item := o.response.Item
	if !store.Has(item.GetKey()) {
		if o.isUnhashedLookup() && o.isLookup() { // a commit would make it look like a call
			return &lostAnswer{"release 0.6.0 did not store its response"}
		}
		o.missing = true
		if err := o.commit(ctx); err != nil {
			return err
		}
		if o.keptOn == "" {
			return o.lost("its response is not on this node; delivery resumes automatically only if a queue server has it")
		}
		return o.lost("its response was stored only on node " + o.keptOn + "; delivery resumes automatically when that node runs the location again")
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
	hash := items.ContentHash(content.GetParts())
	if o.hash != 0 && o.hash != hash { // the port has responded again while another node was the owner
		return o.lost("this node has only an earlier response; move the host to " + cmp.Or(o.keptOn, "another node") + " and resume the message")
	}
	o.hash = hash
	sender := item.Context[senderProperty] // it has this delivery's deadline
	item.Context = maps.Clone(content.GetContext())
	item.Context[senderProperty] = sender
	o.response.Content = content
	return nil
}

func (o *result) lost(why string) error {
	if o.isLookup() {
		return &lostAnswer{why}
	}
	return o.sends.suspendLost(o.send.port, why)
}

// suspendLost returns the suspension of a message that cannot continue without a port's stored response.
func (f *fanOut) suspendLost(port, why string) error {
	reason := fmt.Sprintf("send port %q has the message, but %s; `fairlead message resume %s --to %[1]s` repeats the call instead",
		port, why, f.recorder.itemID())
	if unconfirmed := f.responses.resultAt(port).GetFate().UnconfirmedPorts(); len(unconfirmed) > 0 {
		reason += "; check " + strings.Join(unconfirmed, ", ") + " first, where the earlier result may have arrived"
	}
	reason += "; repeat or discard it only if the response is lost"
	return &suspension{code: reasons.ChainFailed, reason: reason, final: true}
}

// discard removes a stored response that is no longer needed. If that fails, the location removes it later.
func (o *result) discard(ctx context.Context) {
	if !o.mayBeStored {
		return
	}
	store := o.sends.responses.store.Responses()
	if key := o.response.Item.GetKey(); store.Has(key) {
		_ = store.Contents.Remove(ctx, store.Record, key)
	}
}
