package delivery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// unspooledMax is the largest listed size for which no spool directory is created. It is
	// below spool.InlineMax because an item may have grown since it was listed.
	unspooledMax = spool.InlineMax / 2
	// unknownSize is the spool space reserved for an item of unknown size.
	unknownSize = 64 << 20
)

// reader reads an item's content into memory or the spool.
type reader struct {
	recorder *recorder
	session  *sources.Session
	spool    *spool.Spool
	claims   Claims

	room *spool.Reservation
	// hash is the hash of the content as the source gave it, or 0 until it has been read.
	hash uint64
	// mutable means that the content can change under the item's key. digest is the source's digest of
	// such an item, or 0.
	mutable bool
	digest  uint64
	// unversioned means that another digest need not be an edit.
	unversioned bool
	readAt      time.Time // see checkForEdit
	// file is the name of the claim file, if the message was redeemed from a claim.
	file string
	// gone means that reading has removed the item, and stayed that the source had it until it was settled.
	gone, stayed bool
}

// read is the read step. Nothing is committed before it, so if the node fails now, the next
// owner simply rereads the item. It sets d.stream if it returns before the content is complete.
func (d *Delivery) read(ctx context.Context) error {
	content, growth, err := d.origin.Read(ctx, func(begun *adapterpb.Content) bool { return d.mayStream(ctx, d.reader.message(begun)) })
	if growth != nil {
		d.m = d.reader.message(content)
		d.stream = &stream{growth: growth, done: make(chan struct{})}
		return nil
	}
	if err == nil {
		err = d.accept(ctx, content)
	}
	if err != nil {
		return d.handleReadError(ctx, err)
	}
	return nil
}

// accept completes the read step with the item's whole content.
func (d *Delivery) accept(ctx context.Context, content *adapterpb.Content) error {
	if len(content.GetParts()) == 0 {
		return errors.New("the adapter returned no content")
	}
	whole, err := d.reader.redeem(ctx, content)
	if err != nil {
		return err
	}
	if !isSpooled(whole) {
		d.reader.room.Free() // or a few small items of unknown size could reserve the whole spool
	}
	d.m = d.reader.message(whole)
	d.reader.hash = d.fate.hashOf(content)
	d.reader.digest = content.GetDigest()
	d.reader.unversioned = content.GetUnversioned()
	d.reader.readAt = time.Now()
	d.reader.gone = content.GetGone()
	d.copy.hold(ctx, content)
	d.recorder.to.Status.Note(d.recorder.name(), nil)
	if d.recorder.hasHistory() {
		d.recorder.describeRows(d.m, d.fate.current())
		d.recorder.recordReceived(d.m, d.recorder.waited())
		d.recorder.recordDropped("", content.GetDropped())
	} else if to := d.recorder.to; to.Quiet && to.Untracked != nil {
		to.Untracked(to.Location)
	}
	stepless := d.cfg.Steps == nil || d.skipsSteps
	d.recorder.found = manifest.Findings{Examined: stepless}
	if d.cfg.ArchiveAll && stepless { // otherwise the copy waits for what the steps find
		d.recorder.archiveContent(ctx, d.m)
	}
	d.recorder.at(AtTaken)
	return nil
}

func isSpooled(c *adapterpb.Content) bool {
	return slices.ContainsFunc(c.GetParts(), func(p *adapterpb.Part) bool { return p.GetSpooled() != "" })
}

// reread sets d.m for an item that an earlier delivery has sent.
func (d *Delivery) reread(ctx context.Context) error {
	if d.m != nil {
		return nil
	}
	content, _, err := d.origin.Read(ctx, nil)
	if err != nil {
		return err
	}
	d.m = d.reader.message(content)
	d.reader.hash = d.fate.hashOf(content)
	d.reader.digest = content.GetDigest()
	d.reader.unversioned = content.GetUnversioned()
	d.copy.hold(ctx, content) // it is stored only if the item turns out to be undelivered
	return nil
}

// take reserves spool space and reads the content from the source. See origin.Read for mayStream.
func (r *reader) take(ctx context.Context, mayStream func(*adapterpb.Content) bool) (*adapterpb.Content, *growing.Content, error) {
	r.recorder.identify() // IDs follow the order of pickup
	size := r.recorder.item.GetSize()
	if size < 0 {
		size = unknownSize
	}
	var room int64
	if size > spool.InlineMax {
		room = size
	}
	err := r.reserve(ctx, min(room, r.recorder.item.GetSize()), room)
	t := &adapterpb.Take{Serial: r.recorder.item.GetRequest().GetSerial(), MaxBytes: 2*size + 1<<20}
	var growth *growing.Content
	switch {
	case err != nil || size <= unspooledMax:
	case r.recorder.item.GetMutable(): // most are small, and none is streamed, because the intent needs the digest
		t.SpoolDir = r.room.Dir()
	default:
		t.SpoolDir, err = r.room.Path()
		if mayStream != nil {
			growth = growing.NewContent()
		}
	}
	if err != nil {
		return nil, nil, err
	}
	content, reading, err := r.session.Stream(ctx, t, growth)
	if reading != nil {
		if begun := (&adapterpb.Content{Context: reading.GetContext(), Parts: []*adapterpb.Part{reading.GetPart()}}); mayStream(begun) {
			return begun, growth, nil
		}
		content, err = r.session.Rest(ctx)
	}
	if err != nil || isSpooled(content) {
		r.room.MayExist()
	}
	return content, nil, err
}

// reserve frees the reader's current spool reservation and waits for a new one.
func (r *reader) reserve(ctx context.Context, minimum, estimate int64) error {
	r.room.Free()
	waited := false
	room, err := r.spool.ReserveBetween(ctx, r.recorder.to.Location, minimum, estimate, func() {
		waited = true
		r.recorder.to.Status.WaitingForSpool(1)
	})
	if waited {
		r.recorder.to.Status.WaitingForSpool(-1)
	}
	if err != nil {
		return err
	}
	r.room = room
	return nil
}

// message builds the message. It is the same at every attempt.
func (r *reader) message(content *adapterpb.Content) *Message {
	r.recorder.identify()
	properties := make(map[string]string, len(r.recorder.item.GetContext())+len(content.GetContext())+3)
	if content.GetDigest() == 0 {
		maps.Copy(properties, r.recorder.item.GetContext())
	}
	maps.Copy(properties, content.GetContext())
	if r.claims.Location != "" {
		withoutClaim(properties)
	}
	if r.isClaim(content) { // an unredeemed claim, because the message was already delivered
		to, _ := claimOf(content)
		r.file = to.Name
	}
	delete(properties, senderProperty)
	delete(properties, inheritedProperty)
	delete(properties, items.LaneProperty)
	delete(properties, items.CorrectionProperty)
	properties["fairlead.id"] = r.recorder.id
	properties["fairlead.location"] = r.recorder.to.Location
	if id, err := uuid.Parse(r.recorder.id); err == nil {
		sec, nsec := id.Time().UnixTime()
		properties["fairlead.received_at"] = time.Unix(sec, nsec).UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano)
	}
	for _, part := range content.GetParts() {
		if part.GetFormat() != nil { // steps trust a format, so it must not come from outside
			part.Format = nil
		}
	}
	return &Message{Id: r.recorder.id, Context: properties, Parts: content.GetParts()}
}

// handleReadError decides what a failed read means for the item. It never returns nil.
func (d *Delivery) handleReadError(ctx context.Context, err error) error {
	if err := d.sends.awaitLane(ctx); err != nil {
		return err
	}
	if unreadable, ok := errors.AsType[*suspension](err); ok {
		return d.suspendFor(ctx, because(reasons.Unreadable, unreadable.reason))
	}
	var a *ports.AdapterError
	if !errors.As(err, &a) {
		return err
	}
	switch a.Kind {
	case adapterpb.Error_GONE:
		return d.fate.handleGone(ctx, err)
	case adapterpb.Error_PERMANENT:
		return d.suspendFor(ctx, because(reasons.Unreadable, "cannot read the item: "+a.Text))
	case adapterpb.Error_RETRYABLE:
		if n, giveUp := d.cfg.Source.ReadFailed(d.recorder.key()); giveUp {
			return d.suspendFor(ctx, because(reasons.Unreadable, fmt.Sprintf("reading the item failed %d times: %s", n, a.Text)))
		}
	}
	d.recorder.countFailedRead()
	if a.Kind == adapterpb.Error_BUSY { // for example, its writer still has it locked
		return fmt.Errorf("read: %w", err)
	}
	return reasons.Mark(reasons.Unreadable, fmt.Errorf("cannot read the item: %w", err))
}

// handleGone handles an item that has left its source before it was read.
func (f *itemFate) handleGone(ctx context.Context, err error) error {
	if f.isInDoubt() || f.current().GetKeptOn() != "" {
		return fmt.Errorf("%w; its delivery was in doubt", errGone)
	}
	// No part of the item was ever sent to a port, so its fate can be forgotten.
	f.recorder.log().Warn("item vanished before it was read", "error", err)
	was := f.current()
	if was == nil {
		return errEnded
	}
	if err := f.commitAbandoned(ctx, apitypes.OutcomeDiscarded); err != nil {
		return err
	}
	f.recordAbandoned("finished", "the item has left its source, so it cannot be sent", was, apitypes.OutcomeDiscarded)
	return errEnded
}

// ContentView is one part of an item's content, opened for an operator. The caller must close Body.
type ContentView struct {
	Name, ContentType string
	Size              int64
	Parts             int // number of parts in the item
	Body              io.ReadCloser
}

const (
	// InspectMax is the size of the largest item that an operator can inspect.
	InspectMax = 64 << 20
	// inspectSpoolTimeout is how long Inspect waits for space in the spool.
	inspectSpoolTimeout = 10 * time.Second
)

// OpenPart opens one part of c. The part stays readable after the content's files are deleted.
func OpenPart(c *adapterpb.Content, part int) (*ContentView, error) {
	parts := c.GetParts()
	if part < 0 || part >= len(parts) {
		return nil, fmt.Errorf("part %d does not exist; the message has %d, numbered from 0", part, len(parts))
	}
	p := parts[part]
	found := &ContentView{Name: p.GetName(), ContentType: p.GetContentType(), Size: p.GetSize(), Parts: len(parts)}
	if p.GetSpooled() == "" {
		found.Body = io.NopCloser(bytes.NewReader(p.GetInline()))
		return found, nil
	}
	f, err := os.Open(p.GetSpooled())
	if err != nil {
		return nil, err
	}
	found.Body = f
	return found, nil
}

// Inspect rereads an item from its source, and opens one of its parts.
func Inspect(ctx context.Context, cfg *Config, session *sources.Session, job items.Job, part int) (*ContentView, error) {
	limited, cancel := context.WithTimeout(ctx, inspectSpoolTimeout)
	defer cancel()
	room, err := cfg.Spool.ReserveBetween(limited, "", min(job.Item.GetSize(), InspectMax), InspectMax, func() {})
	if err != nil {
		return nil, fmt.Errorf("the spool is full: %w", err)
	}
	defer room.Free()
	dir, err := room.Path()
	if err != nil {
		return nil, err
	}
	content, err := session.Read(ctx, &adapterpb.Take{SpoolDir: dir, MaxBytes: InspectMax, Inspection: true})
	if err != nil {
		return nil, err
	}
	if content.GetGone() {
		New(cfg, job, session).copy.hold(ctx, content) // the source allows only one read, so this is the only copy
	}
	return OpenPart(content, part)
}
