package exchange

import (
	"log/slog"
	"time"

	"github.com/fairlead-io/fairlead/internal/itemcontext"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// subject identifies the item being delivered. All components of the delivery share it.
type subject struct {
	candidate
	r  *receiver
	id string // the message's ID, the same at every attempt
	// pickedUp is when the message's latency starts.
	pickedUp time.Time
	// whole is the item that this message is a part of, or nil.
	whole *subject
}

// sourceItem returns the item that the source knows.
func (s *subject) sourceItem() *adapterpb.Item {
	if s.whole != nil {
		return s.whole.item
	}
	return s.item
}

// name returns the name by which users know the item.
func (s *subject) name() string { return nameOf(s.item) }

func nameOf(item *adapterpb.Item) string {
	if name := item.GetContext()[itemcontext.Filename]; name != "" { // a part
		return name
	}
	for _, last := range []string{"name", "attachment", "message_id"} {
		if v, ok := itemcontext.Find(item.GetContext(), last); ok {
			return v
		}
	}
	return item.GetKey()
}

func (s *subject) log() *slog.Logger {
	return s.r.log.With("item", s.name(), "message", s.id)
}
