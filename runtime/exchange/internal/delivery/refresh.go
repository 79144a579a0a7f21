package delivery

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// refreshAfter keeps short waits at a busy port from doubling the reads.
const refreshAfter = time.Second

// editedItem ends the send of a mutable item that has changed while it waited. The delivery starts over
// with the current content.
type editedItem struct{ content *adapterpb.Content }

func (*editedItem) Error() string { return "the item has changed at its source" }

// checkForEdit reads a mutable item again if its content is old and nothing depends on it yet. It returns
// nil or an *editedItem. The source handles any change that is missed here when the item is settled.
func (d *Delivery) checkForEdit(ctx context.Context, s *portSend) error {
	switch {
	case time.Since(d.reader.readAt) < refreshAfter:
		return nil
	case d.activity.large, d.cfg.Store.Has(d.journal.key()):
		return nil
	case s.doubt.open, s.receipt != "", items.IsPartlySent(d.fate.current()):
		return nil
	}
	d.reader.readAt = time.Now()
	content, err := d.reader.session.Read(ctx, &adapterpb.Take{MaxBytes: spool.InlineMax})
	if err != nil || !protocol.DigestsDiffer(content.GetDigest(), d.reader.digest) {
		return nil
	}
	return &editedItem{content}
}
