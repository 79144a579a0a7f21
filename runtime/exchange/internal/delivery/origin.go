package delivery

import (
	"cmp"
	"context"
	"maps"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// origin is where a message comes from. It has everything that differs between a polled source, a
// broker, a waiting sender, the content store and the item that a part was split from.
type origin interface {
	// Begin handles what the origin can do without any port. It returns the action that remains.
	Begin(ctx context.Context, a items.Action) (items.Action, error)
	// Read returns the content. If mayStream is not nil and accepts the beginning of a large item, Read
	// returns that together with its growth.
	Read(ctx context.Context, mayStream func(*adapterpb.Content) bool) (*adapterpb.Content, *growing.Content, error)
	// Describe adds what the next owner needs to know about the item to its intent. m may be nil.
	Describe(i *pb.Intend, m *Message)
	// Retains reports whether a delivered item can stay at its origin for further destinations.
	Retains() bool
	// Settle lets go of a message that no port needs anymore.
	Settle(ctx context.Context) error
	// Reject sets aside a message that cannot be delivered, or leaves it to its sender.
	Reject(ctx context.Context, r rejection) error
	// End is called last, with the error that has ended the delivery.
	End(ctx context.Context, err error)
}

// rejection describes a message that cannot be delivered.
type rejection struct {
	*pb.Suspend
	// original is the message as it was read, and processed the result of the steps. Either may be nil.
	original, processed *Message
	// commit commits the suspension.
	commit func() error
	// pushed means that a broker offered the item.
	pushed bool
}

// setOrigin connects a delivery to its origin. Nothing else in this package asks for an item's kind.
func (d *Delivery) setOrigin(c items.Candidate, session *sources.Session) {
	base := wholeItem{
		recorder: &d.recorder, fate: &d.fate, reader: &d.reader, copy: &d.copy, session: session,
		content: c.Content, orderKey: d.orderKey(), archives: d.cfg.ArchiveSuspended || d.cfg.ArchiveAll,
	}
	switch c.Kind {
	case items.Listed:
		listed := &listedItem{wholeItem: base, source: d.cfg.Source}
		d.origin = listed
		if c.Item.GetMutable() && !d.cfg.Shared {
			d.origin = mutableItem{listed}
			d.reader.mutable = true
		}
		d.predecessors.succession = d.cfg.Succession // a broker offers a message to each of its consumers instead
		d.copy.readOnce = true
		d.yieldsDuringRemoval = true
	case items.Pushed:
		base.archives = base.archives || d.cfg.ArchiveSuspendedOffers
		d.origin = &pushedItem{wholeItem: base, job: &d.job, scheduler: d.cfg.Scheduler, noticed: &d.repeatNoticed, sends: &d.sends, original: !c.Recalled}
	case items.Accepted:
		d.origin = &request{wholeItem: base, responses: &d.responses, activity: d.activity, storesFirst: d.cfg.StoresFirst}
		d.responses.replyFrom = d.cfg.ReplyFrom
		d.fate.transient = false
	case items.Awaited:
		d.origin = newAwaitedRequest(request{wholeItem: base, responses: &d.responses, activity: d.activity, storesFirst: d.cfg.StoresFirst}, d.halt, &d.job)
		d.responses.replyFrom = d.cfg.ReplyFrom
		d.responses.deadline = c.Deadline
		d.activity.awaited = true
		d.fate.transient = d.fate.transient && c.Item.GetRequest().GetRememberMs() == 0
	case items.Stored:
		d.origin = &storedItem{base}
		d.recorder.fresh = false
		if to := c.Item.GetContext()[items.ResendToProperty]; to != "" {
			d.choice.chosen = strings.Split(to, ",")
		}
		if c.IsResponse() { // the location's steps are for what its source provides
			d.skipsSteps = !isCall(c)
			d.fate.transient = false
		}
		if isCall(c) {
			d.call = &call{storedItem: storedItem{base}, responses: &d.responses}
			d.origin = d.call
			d.steps.ofCall = true
			d.responses.sender = senderOf(c.Item)
		}
		if s := d.responses.sender; s != nil && !s.Last {
			d.responses.replyFrom = d.cfg.ReplyFrom
		}
	}
}

// wholeItem has the behavior that all origins except a part share.
type wholeItem struct {
	recorder *recorder
	fate     *itemFate
	reader   *reader
	copy     *keptCopy
	session  *sources.Session
	content  *adapterpb.Content // nil unless the source has already provided it
	orderKey string
	// archives means that a suspension stores a copy of the content for operators.
	archives bool
}

func (o *wholeItem) Begin(_ context.Context, a items.Action) (items.Action, error) { return a, nil }
func (o *wholeItem) Retains() bool                                                 { return false }
func (o *wholeItem) End(context.Context, error)                                    {}

// Read keeps the content for a retry, because a source provides it only once per offer.
func (o *wholeItem) Read(ctx context.Context, _ func(*adapterpb.Content) bool) (_ *adapterpb.Content, _ *growing.Content, err error) {
	if o.content == nil {
		o.content, err = o.copy.find(ctx)
	}
	if o.content == nil && err == nil {
		o.content, _, err = o.reader.take(ctx, nil)
	}
	return o.content, nil, err
}

// differsFrom reads the offer, and reports whether it has other content than the message with a hash.
func (o *wholeItem) differsFrom(ctx context.Context, first uint64) (_ bool, err error) {
	if o.content == nil {
		o.content, _, err = o.reader.take(ctx, nil)
	}
	hash := items.ContentHash(o.content.GetParts())
	return hash != 0 && hash != first, err
}

func (o *wholeItem) Describe(i *pb.Intend, m *Message) {
	i.OrderKey = o.orderKey
	i.KeptOn = o.copy.keptOn()
	if item := o.recorder.item; item.GetKept() {
		i.Likeness = items.MetadataHash(item)
		i.Content = items.ContentHash(m.GetParts())
	}
}

// Settle records that the item has left its origin.
func (o *wholeItem) Settle(ctx context.Context) error {
	o.recorder.at(AtSettled)
	o.fate.recordEnd("settled", "")
	o.fate.commitSettled(ctx)
	return nil
}

func (o *wholeItem) Reject(ctx context.Context, r rejection) error {
	rec := o.recorder
	rec.log().Error("item suspended", "reason", r.Reason)
	if o.archives {
		rec.archiveContent(ctx, r.original)
	}
	properties := items.Properties(rec.to.Location, rec.item)
	delete(properties, items.CorrectionProperty)
	maps.Copy(properties, rec.found.Properties)
	maps.Copy(properties, cmp.Or(r.processed, r.original).GetContext())
	if hide := rec.to.HideCredentials; hide != nil {
		properties = hide(properties)
	}
	r.Name = rec.name()
	r.Context = boundedContext(properties)
	if r.pushed {
		r.Context[items.PushedProperty] = "true"
	}
	r.Attempts = rec.failedAttempts()
	r.Outstanding = r.Outstanding || o.fate.current().IsOutstanding()
	if err := r.commit(); err != nil {
		return err
	}
	rec.countFailed()
	rec.addEvent(Event{Kind: "suspended", Text: r.Reason})
	// An operator may have issued a command before this owner recorded the suspension locally.
	o.fate.store.Table.ApplyCommand(rec.key())
	return nil
}

// storedItem is a resent message or a response. Only the content store has it.
type storedItem struct{ wholeItem }

func (o *storedItem) Read(ctx context.Context, _ func(*adapterpb.Content) bool) (*adapterpb.Content, *growing.Content, error) {
	content, err := o.copy.find(ctx)
	if content == nil && err == nil {
		err = &ports.AdapterError{Kind: adapterpb.Error_GONE, Text: "the message is no longer stored"}
	}
	return content, nil, err
}

// part is one of the messages into which steps have split an item. The item answers to its own
// origin once all parts are finished.
type part struct {
	recorder *recorder
	fate     *itemFate
	entry    *partEntry
	m        *Message
}

func (o *part) Begin(_ context.Context, a items.Action) (items.Action, error) { return a, nil }
func (o *part) Describe(*pb.Intend, *Message)                                 {}
func (o *part) Retains() bool                                                 { return false }
func (o *part) End(context.Context, error)                                    {}

func (o *part) Read(context.Context, func(*adapterpb.Content) bool) (*adapterpb.Content, *growing.Content, error) {
	return &adapterpb.Content{Context: o.m.GetContext(), Parts: o.m.GetParts()}, nil, nil
}

func (o *part) Settle(context.Context) error {
	o.entry.finish(&o.recorder.rows)
	o.fate.recordEnd("settled", "")
	return nil
}

func (o *part) Reject(_ context.Context, r rejection) error {
	o.recorder.log().Warn("part suspended", "reason", r.Reason, "part_of", o.recorder.partOf)
	text := r.Reason + "; resume or discard message " + o.recorder.itemID()
	r.Reason = shortened(r.Reason)
	if err := r.commit(); err != nil {
		return err
	}
	o.recorder.addEvent(Event{Kind: "suspended", Text: text})
	return nil
}
