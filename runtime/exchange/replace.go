package exchange

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A replacement is stored like a resent message, but stays inert until one ledger entry discards its
// original and gives it a fate. A crash before that entry leaves the original suspended.

const (
	// replaceTimeout must be well below intake.CorrectionGrace.
	replaceTimeout = 3 * time.Minute
	// replicaInterval is how often the replica is checked for a committed replacement.
	replicaInterval = 10 * time.Millisecond
)

// ErrUnconfirmed means that a replacement may or may not have been committed.
var ErrUnconfirmed = errors.New("the cluster did not confirm the replacement")

// Replacement describes corrected content for a suspended message.
type Replacement struct {
	// Location, Key and Original identify the suspended message. ID is the new message's ID.
	Location, Key, Original, ID string
	// Content replaces one part of the original.
	Content []byte
	Part    int
	// By names the caller in the event.
	By string
	// DryRun stops before anything is stored. CheckOnly stops before any content is read.
	DryRun, CheckOnly bool
	// Archived and Open return the archived copy of a broker's message, as in Resend.
	Archived func() (*Message, error)
	Open     func(part int) (io.ReadCloser, error)
}

// Replaced is the result of a Replacement.
type Replaced struct {
	delivery.CorrectionPlan

	OriginalSHA256, SHA256 []byte
}

// Replace closes a suspended message, and queues a new one with corrected content in its place. After
// any error but ErrUnconfirmed, nothing has changed.
func (e *Exchange) Replace(ctx context.Context, m Replacement) (*Replaced, error) {
	r := e.receivers.get(m.Location)
	if r == nil {
		return nil, fmt.Errorf("location %s is not running on this node; try again", m.Location)
	}
	c := &replacer{Replacement: m, cfg: &e.cfg, receiver: r}
	if err := c.check(); err != nil || m.CheckOnly {
		return &Replaced{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, replaceTimeout)
	defer cancel()
	defer context.AfterFunc(r.tasks.ctx, cancel)()
	done := make(chan error, 1)
	r.tasks.start(func(context.Context) { done <- c.run(ctx) })
	select {
	case err := <-done:
		return &c.result, err
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", ErrUnconfirmed, ctx.Err())
	}
}

// replacer carries out one Replacement.
type replacer struct {
	Replacement

	cfg      *Config
	receiver *receiver
	job      items.Job // the suspended item
	original *Message
	result   Replaced
}

func (c *replacer) check() (err error) {
	r := c.receiver
	c.job.Fate = c.cfg.Fate(r.record, c.Key)
	if c.job.Fate.GetState() != pb.Fate_SUSPENDED || c.job.Fate.GetMessageId() != c.Original {
		return errors.New("it is no longer suspended")
	}
	r.intake.do(func(m *intake.Machine) { c.job.Candidate, err = m.Correctable(c.Key) })
	if err != nil {
		return err
	}
	if err := delivery.CheckCorrectable(r.delivery, c.job); err != nil {
		return err
	}
	if c.job.Kind == items.Pushed {
		c.original, err = c.Archived()
	}
	return err
}

func (c *replacer) run(ctx context.Context) error {
	archived := ports.SizeOf(c.original)
	if c.job.Kind != items.Pushed {
		free, err := c.readOriginal()
		defer free()
		if err != nil {
			return err
		}
	}
	room, err := c.cfg.Spool.Reserve(ctx, archived+int64(len(c.Content)), func() {})
	if err != nil {
		return fmt.Errorf("the spool is full: %w", err)
	}
	defer room.Free()
	if c.job.Kind == items.Pushed {
		if _, err := (&Resend{Original: c.original, Open: c.Open}).spool(room); err != nil {
			return err
		}
	}
	parts, err := c.correctedParts(room)
	if err != nil {
		return err
	}
	item := c.newItem(ports.SizeOf(&Message{Parts: parts}))
	plan, err := delivery.PlanCorrection(ctx, c.receiver.delivery, delivery.Correction{ID: c.ID, Item: item, Parts: parts, Original: c.original, Fate: c.job.Fate})
	if err != nil {
		return err
	}
	c.result.CorrectionPlan = *plan
	if c.DryRun {
		return nil
	}
	return c.commit(ctx, item, &adapterpb.Content{Parts: parts, Gone: true})
}

// readOriginal sets c.original. Like Inspect, it finishes the read even if the caller has left.
func (c *replacer) readOriginal() (free func(), err error) {
	r := c.receiver
	free = func() {}
	var session *sources.Session
	job := c.job
	onlyStored, err := c.isOnlyStored(r.tasks.ctx)
	if err != nil {
		return free, fmt.Errorf("read the original: %w", err)
	}
	if onlyStored {
		job.Kind = items.Stored // whatever its origin, the source is not asked
	} else {
		r.intake.do(func(m *intake.Machine) { _, err = m.Reservations.BeginInspect(c.Key) })
		if err != nil {
			return free, err
		}
		defer r.intake.do(func(m *intake.Machine) { m.Reservations.EndReservation(c.Key) })
		session = r.handler.Open(c.Key)
		defer r.handler.Close(session)
	}
	c.original, free, err = delivery.ReadSuspended(r.tasks.ctx, r.delivery, job, session)
	return free, err
}

// isOnlyStored reports whether no source is expected to have the original. A stored copy does not
// prove that, because keep: cluster stores every item.
func (c *replacer) isOnlyStored(ctx context.Context) (bool, error) {
	store := &c.receiver.delivery.Store
	if !store.Has(c.Key) {
		return false, nil
	}
	if c.job.Kind != items.Listed || !store.Replicated {
		return true, nil
	}
	_, content, err := store.Contents.Find(ctx, store.Record, c.Key)
	return content.GetGone(), err
}

// correctedParts returns the original's parts with one replaced, and records the checksums.
func (c *replacer) correctedParts(room *spool.Reservation) ([]*adapterpb.Part, error) {
	parts := slices.Clone(c.original.GetParts())
	if c.Part < 0 || c.Part >= len(parts) {
		return nil, fmt.Errorf("part %d does not exist; the message has %d, numbered from 0", c.Part, len(parts))
	}
	part := proto.CloneOf(parts[c.Part])
	sum := sha256.Sum256(c.Content)
	if bytes.Equal(part.GetSha256(), sum[:]) {
		return nil, errors.New("the content is unchanged; resume the message instead")
	}
	c.result.OriginalSHA256 = part.GetSha256()
	c.result.SHA256 = sum[:]
	part.Sha256 = sum[:]
	part.Size = int64(len(c.Content))
	parts[c.Part] = part
	if part.Size <= spool.InlineMax {
		part.Content = &adapterpb.Part_Inline{Inline: c.Content}
		return parts, nil
	}
	dir, err := room.Path()
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dir, "corrected")
	part.Content = &adapterpb.Part_Spooled{Spooled: path}
	return parts, os.WriteFile(path, c.Content, 0o600)
}

// newItem returns the replacement's item, which has the original's properties.
func (c *replacer) newItem(size int64) *adapterpb.Item {
	properties := map[string]string{}
	maps.Copy(properties, c.original.GetContext())
	oldSize := strconv.FormatInt(ports.SizeOf(c.original), 10)
	for name, value := range properties {
		if _, field, _ := strings.Cut(name, "."); field == "size" && value == oldSize {
			properties[name] = strconv.FormatInt(size, 10)
		}
	}
	if c.job.Kind != items.Stored { // only a resend chooses ports
		delete(properties, items.ResendToProperty)
	}
	properties["fairlead.id"] = c.ID
	properties[apitypes.ReplacesProperty] = c.Original
	properties[items.CorrectionProperty] = c.ID
	return &adapterpb.Item{Key: items.ResendKeyPrefix + c.ID, Size: size, Context: properties}
}

// commit stores the replacement, and then exchanges the two fates.
func (c *replacer) commit(ctx context.Context, item *adapterpb.Item, content *adapterpb.Content) error {
	r := c.receiver
	key := item.GetKey()
	if err := r.kept.store.Contents.Put(ctx, kept.Copy{Record: r.record, Message: c.ID, Item: item, Content: content, Only: true}); err != nil {
		return fmt.Errorf("store the new message: %w", err)
	}
	if !r.kept.store.IsShared(key) {
		c.result.Fate.KeptOn = c.cfg.Node
	}
	replace := &pb.ReplaceItem{
		Incarnation: c.cfg.Tenure.Incarnation,
		Original:    &pb.ItemRef{Location: r.record, Key: c.Key, MessageId: c.Original},
		Suspensions: c.job.Fate.GetSuspensions(), Delivered: c.job.Fate.GetDelivered(),
		Key: key, Fate: c.result.Fate, OriginalSha256: c.result.OriginalSHA256, Sha256: c.result.SHA256,
	}
	ctx, cancel := context.WithTimeout(ctx, commit.ProposeTimeout)
	defer cancel()
	err := c.cfg.Propose(ctx, &pb.Command{Kind: &pb.Command_ReplaceItem{ReplaceItem: replace}, By: c.By, AtMs: time.Now().UnixMilli()})
	if errors.Is(err, ledger.ErrIllegal) {
		r.kept.drop(key)
		return errors.New("another command or a failover changed it in the meantime")
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnconfirmed, err)
	}
	for c.cfg.Fate(r.record, key) == nil {
		if !pause.For(ctx, replicaInterval) {
			return nil // the janitor queues it once the replica has caught up
		}
	}
	r.intake.ApplyCommand(c.Key)
	r.intake.do(func(m *intake.Machine) { m.Store.StoreChecked() })
	r.tasks.start(r.recaller.request)
	return nil
}

// WithoutMarkers returns a fate's properties without those that only the exchange uses.
func WithoutMarkers(properties map[string]string) map[string]string {
	if properties[items.PushedProperty] != "" || properties[itemcontext.Overtaken] != "" {
		properties = maps.Clone(properties)
		delete(properties, items.PushedProperty)
		delete(properties, itemcontext.Overtaken)
	}
	return properties
}
