package exchange

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A resent message is a new item whose content is in the location's ContentStore, like that of a
// read-once item. It takes the same steps as any other, except that its source is never asked
// about it.

// ResendOfProperty has the ID of the message that a resent message was copied from.
const ResendOfProperty = items.ResendOfProperty

// Resend describes a message to send again.
type Resend struct {
	// Location is the receive location of the original, and ID is the new message's ID.
	Location, ID string
	// Port replaces the location's ports and routes, if it is set.
	Port string
	// VersionOf is the ID of the original's record, if it has one. The copy stays in order with its other versions.
	VersionOf string
	// Original has the properties and parts, without their content. Open returns a part's content.
	Original *Message
	Open     func(part int) (io.ReadCloser, error)
	// BeforeStore, if not nil, runs when only storing the copy remains. An error cancels the resend.
	BeforeStore func() error
}

// Resend stores a copy of a message as a new item of its location, and queues it for delivery.
func (e *Exchange) Resend(ctx context.Context, m Resend) error {
	r := e.receivers.get(m.Location)
	if r == nil {
		return fmt.Errorf("location %s is not running on this node; try again", m.Location)
	}
	if err := ask(r.intake, func(m *intake.Machine) error { return m.Holds.CheckResend() }); err != nil {
		return err
	}
	size := ports.SizeOf(m.Original)
	room, err := e.cfg.Spool.Reserve(ctx, size, func() {})
	if err != nil {
		return fmt.Errorf("the spool is full: %w", err)
	}
	defer room.Free()
	content, err := m.spool(room)
	if err != nil {
		return err
	}
	properties := map[string]string{}
	maps.Copy(properties, m.Original.GetContext())
	properties[ResendOfProperty] = m.Original.GetId()
	delete(properties, apitypes.ReplacesProperty)
	delete(properties, itemcontext.ItemID)
	if m.Port != "" {
		properties[items.ResendToProperty] = m.Port
	} else if properties[itemcontext.ResponseOf] == "" || properties[itemcontext.ResponseCall] != "" { // a plain response has no routes
		delete(properties, items.ResendToProperty)
	}
	item := &adapterpb.Item{Key: items.ResendKeyPrefix + m.ID, Record: m.VersionOf, Size: size, Context: properties}
	if m.BeforeStore != nil {
		if err := m.BeforeStore(); err != nil {
			return err
		}
	}
	return r.kept.add(ctx, kept.Copy{Record: r.record, Message: m.ID, Item: item, Content: content, Only: true})
}

// spool copies the original's parts into the reserved space.
func (m *Resend) spool(room *spool.Reservation) (*adapterpb.Content, error) {
	dir, err := room.Path()
	if err != nil {
		return nil, err
	}
	content := &adapterpb.Content{Gone: true}
	for i, p := range m.Original.GetParts() {
		path := filepath.Join(dir, strconv.Itoa(i))
		if err := m.spoolPart(i, path, p.GetSize()); err != nil {
			return nil, fmt.Errorf("copy part %d: %w", i, err)
		}
		p.Content = &adapterpb.Part_Spooled{Spooled: path}
		content.Parts = append(content.Parts, p)
	}
	return content, nil
}

func (m *Resend) spoolPart(part int, path string, size int64) error {
	from, err := m.Open(part)
	if err != nil {
		return err
	}
	defer func() { _ = from.Close() }()
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	n, err := io.Copy(to, io.LimitReader(from, size+1))
	if err == nil && n != size {
		err = fmt.Errorf("the stored copy has %d bytes instead of %d", n, size)
	}
	return errors.Join(err, to.Close())
}

// IsResend reports whether an item's key and message ID are those of a resent message or a response.
func IsResend(key, message string) bool { return items.IsResend(key, message) }

// IsEarly reports whether a message was prepared before its turn, so that it follows changed routes.
func IsEarly(f *pb.Fate) bool { return items.IsEarly(f) }
