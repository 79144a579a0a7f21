package exchange

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/growing"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// inlineMax is the largest content that is kept in memory.
	inlineMax = 256 << 10
	// unspooledMax is the largest size of a listed item that needs no directory in the spool. An item
	// that has grown since its listing may exceed inlineMax.
	unspooledMax = inlineMax / 2
	// OfferInlineMax is the largest content that may come with its offer.
	OfferInlineMax = 64 << 10
	// unknownSize is the spool space reserved for an item of unknown size.
	unknownSize = 64 << 20
)

// read reads the item's content into memory or the spool. Nothing is committed before: if the
// node fails now, the next owner reads the item again.
func (d *delivery) read(ctx context.Context) error {
	content := d.content
	d.content = nil
	var err error
	if content == nil {
		if content, err = d.fromStore(ctx); err != nil {
			return err
		}
	}
	if d.id == "" {
		d.id = d.r.e.cfg.NewID()
	}
	if content == nil {
		if content, err = d.fetch(ctx); err != nil {
			return d.handleReadError(ctx, err)
		}
	}
	if len(content.GetParts()) == 0 {
		return d.handleReadError(ctx, errors.New("the adapter answered without content"))
	}
	whole, err := d.redeem(ctx, content)
	if err != nil {
		return d.handleReadError(ctx, err)
	}
	d.m = d.message(whole)
	d.hold(ctx, content)
	d.noteReceived()
	if d.streamed != nil {
		d.tellRouted(d.currentFate().GetPending()) // held back until now, so that the history begins with received
	}
	if d.r.loc.Keep {
		d.copyForPeople(ctx)
	}
	return nil
}

// noteReceived counts the message, and begins its history.
func (d *delivery) noteReceived() {
	d.r.note(d.name(), nil)
	if d.hasHistory() {
		d.addEvent(Event{Kind: "received", Size: sizeOf(d.m), Context: d.m.GetContext(), Text: d.waited()})
	}
}

// fetch reserves room in the spool and reads the content from the source.
func (d *delivery) fetch(ctx context.Context) (*adapterpb.Content, error) {
	size := d.item.GetSize()
	if size < 0 {
		size = unknownSize
	}
	var room int64
	if size > inlineMax {
		room = size
	}
	if err := d.reserve(ctx, room); err != nil {
		return nil, err
	}
	return d.takeContent(ctx)
}

// reserve waits for room in the spool, which takes the place of the room that the delivery has.
func (d *delivery) reserve(ctx context.Context, size int64) error {
	d.room.free()
	waited := false
	room, err := d.r.e.cfg.Spool.reserve(ctx, size, func() { waited = true; d.r.waitingForSpool(1) })
	if waited {
		d.r.waitingForSpool(-1)
	}
	if err != nil {
		return err
	}
	d.room = room
	return nil
}

func (d *delivery) takeContent(ctx context.Context) (*adapterpb.Content, error) {
	dir := ""
	if size := d.item.GetSize(); size < 0 || size > unspooledMax {
		var err error
		if dir, err = d.room.path(); err != nil {
			return nil, err
		}
	}
	g := growing.NewContent()
	d.growth.Store(g)
	reply, err := d.ask(ctx, d.takeRequest(dir))
	if err == nil && reply.GetReading() != nil {
		d.startStreaming(ctx, reply.GetReading(), g)
		reply, err = d.answer(ctx)
	}
	if failed := reply.GetReadFailed(); failed != nil {
		err = errorOf(failed.GetError())
	}
	if err != nil {
		return nil, errors.Join(err, d.abortStreaming(ctx, g, err))
	}
	complete(g, reply.GetContent().GetParts())
	return reply.GetContent(), nil
}

// takeRequest asks for the item's content. dir is where large content goes.
func (d *delivery) takeRequest(dir string) *adapterpb.ToAdapter {
	size := d.item.GetSize()
	if size < 0 {
		size = unknownSize
	}
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Take{Take: &adapterpb.Take{
		Location: d.r.loc.Name, Key: d.item.GetKey(), SpoolDir: dir, InlineMax: inlineMax, MaxBytes: 2*size + 1<<20,
	}}}
}

// properties returns the properties that an item has before its content is read.
func (r *receiver) properties(item *adapterpb.Item) map[string]string {
	properties := make(map[string]string, len(item.GetContext())+1)
	maps.Copy(properties, item.GetContext())
	properties["fairlead.location"] = r.loc.Name
	return properties
}

// message builds the message. It is the same at every attempt.
func (d *delivery) message(content *adapterpb.Content) *Message {
	properties := make(map[string]string, len(d.item.GetContext())+len(content.GetContext())+3)
	maps.Copy(properties, d.item.GetContext())
	maps.Copy(properties, content.GetContext())
	if d.r.loc.Claims != "" {
		withoutClaim(properties)
	}
	if d.r.isClaim(content) { // of a message that is delivered already
		to, _ := claimOf(content)
		d.file = to.Name
	}
	properties["fairlead.id"] = d.id
	properties["fairlead.location"] = d.r.loc.Name
	if id, err := uuid.Parse(d.id); err == nil {
		sec, nsec := id.Time().UnixTime()
		properties["fairlead.received_at"] = time.Unix(sec, nsec).UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano)
	}
	return &Message{Id: d.id, Context: properties, Parts: content.GetParts()}
}

func sizeOf(m *Message) (n int64) {
	for _, p := range m.GetParts() {
		n += p.GetSize()
	}
	return n
}

// handleReadError decides what a failed read means for the item. It never returns nil.
func (d *delivery) handleReadError(ctx context.Context, err error) error {
	var a *AdapterError
	if !errors.As(err, &a) {
		return err
	}
	switch a.Kind {
	case adapterpb.Error_GONE:
		return d.handleGone(ctx, err)
	case adapterpb.Error_PERMANENT:
		return d.suspendFor(ctx, "it cannot be read: "+a.Text)
	case adapterpb.Error_RETRYABLE:
		if d.r.readFailed(d.item.GetKey()) {
			return d.suspendFor(ctx, fmt.Sprintf("reading the item has failed %d times: %s", maxReadFailures, a.Text))
		}
	}
	return fmt.Errorf("read: %w", err)
}

// handleGone handles an item that has left its source before it was read.
func (d *delivery) handleGone(ctx context.Context, err error) error {
	if d.inDoubt || d.currentFate().GetKeptOn() != "" {
		return fmt.Errorf("%w; it was in doubt", errGone)
	}
	// No port was ever sent anything of the item, so its fate can be forgotten.
	d.log().Warn("item vanished before it was read", "error", err)
	if d.currentFate() == nil {
		return errEnded
	}
	if err := d.commit(ctx, &pb.FateChange{Change: &pb.FateChange_Forget{Forget: &pb.Forget{}}}); err != nil {
		return err
	}
	return errEnded
}
