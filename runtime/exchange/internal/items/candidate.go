// Package items holds the vocabulary that intake and delivery share: what an item is, where it comes
// from, and what its fate calls for. It has no state of its own.
package items

import (
	"errors"
	"maps"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Kind tells where an item comes from.
type Kind uint8

// The kinds of items.
const (
	Listed   Kind = iota // a polled source has listed it
	Pushed               // a broker has offered it, and waits for a verdict
	Awaited              // a request whose sender waits for an answer
	Accepted             // a request that continues without its sender
	Stored               // a resent message or a response, which no source ever had
)

// Candidate is an item that may need to be delivered or settled.
type Candidate struct {
	Item    *adapterpb.Item
	Content *adapterpb.Content // from the offer; nil if it must still be read
	Kind    Kind
	Lane    string // the value of order_by, or the feed of a stored request
	// Record is 0 unless the item stays in order with the other versions of a record.
	Record RecordID
	// Serial orders the candidates that have waited for an earlier version. It is 0 for all others.
	Serial uint64
	// BeforeTurn means that the item must wait for an earlier version. It is read and stored, and sent only
	// to FreePorts, which every earlier version has passed.
	BeforeTurn bool
	FreePorts  []string
	// Recalled means that the offer follows a recall, so it may be a copy such as a dead letter.
	Recalled bool
	// Fresh means that the broker has never delivered this message before.
	Fresh bool
	// Replays is the ID of the settled message that an operator has asked for again; see intake/replays.go.
	Replays string
	// Restored means that the item was in the content store before the cluster was restored.
	Restored bool
	// ResumeTried means that the offer has had its one attempt to resume a suspended message.
	ResumeTried bool
	// Reloaded means that the item was parked, and has had its wait.
	Reloaded bool
	// These are for an offer without an ID. MayRepeat means that its broker may have delivered it before,
	// and Reclaimed that the broker has taken it back. Lookalikes are the keys with its fingerprint in the
	// replica of a shared location.
	MayRepeat, Reclaimed bool
	Lookalikes           []string
	// For a request: when it came, and when its sender stops waiting.
	Offered, Deadline time.Time
	// Seen is when the source last showed the item, and Token identifies this node's lock on it. Both
	// are set only at a shared location.
	Seen  time.Time
	Token uint64
}

// Key returns the item's key.
func (c *Candidate) Key() string { return c.Item.GetKey() }

// IsOffer reports whether the source waits for a verdict on the item.
func (c *Candidate) IsOffer() bool { return c.Kind == Pushed || c.Kind == Awaited }

// FromStore returns the candidate for an item in a ContentStore.
func FromStore(stored kept.Item) Candidate {
	c := Candidate{Item: stored.Item}
	switch {
	case IsResend(c.Key(), stored.Message):
		c.Kind = Stored
	case c.Item.GetRequest() != nil:
		c.Kind = Accepted
	}
	return c
}

// IsResponse reports whether the item is a port's response.
func (c *Candidate) IsResponse() bool {
	return c.Kind == Stored && c.Item.GetContext()[itemcontext.ResponseOf] != ""
}

// Job is a candidate that intake has admitted.
type Job struct {
	Candidate
	Action Action
	// Fate is the item's committed fate, or nil. InDoubt means that an earlier attempt may have arrived.
	Fate     *pb.Fate
	InDoubt  bool
	Attempts AttemptsBySend
	// InGap means that the item has no fate, but the cluster from before a restore may have delivered it.
	InGap bool
	// Originals are the fates of the earlier items that a message without an ID may repeat.
	Originals []*pb.Fate
	// Resubmitted means that the offer is the sender's new copy of a message that was set aside.
	Resubmitted bool
	// Reached lists the ports that may have the discarded message that ReplaceItem replaces.
	Reached []string
	// RepeatNoticed means that a repeat of the message has a notice, so further ones need none.
	RepeatNoticed bool
	// Backlog means that other items are waiting or in flight.
	Backlog bool
	// SharesSlots means that further messages can reach other ports while one port is slow, even without routes.
	SharesSlots bool
	// Paced means that the job counts in a window that follows size and progress. Unweighed means that
	// this window has only an estimate of its size.
	Paced, Unweighed bool
	// Sequenced means that the job may overlap with others in its lane. If it starts before its turn,
	// After is the key of the previous one.
	Sequenced bool
	After     string
}

// Outcome is how a Job has ended.
type Outcome struct {
	// Delivered means that every port has the message, or that it was discarded.
	Delivered bool
	Attempts  AttemptsBySend
	// Smooth means that nothing failed or waited, and that the source had the item until it was settled.
	Smooth bool
	// Behind means that the job has done what it can before its turn, and has given its source no verdict.
	Behind bool
	// Confirmed means that the job ran to its end, so a broker has confirmed the verdict.
	Confirmed bool
	// RepeatNoticed means that the job has reported a repeat in a notice.
	RepeatNoticed bool
}

// ErrDraining ends the waits of a location that is stopping.
var ErrDraining = errors.New("the host is draining")

// Properties returns the properties that an item has before its content is read.
func Properties(location string, item *adapterpb.Item) map[string]string {
	properties := make(map[string]string, len(item.GetContext())+1)
	maps.Copy(properties, item.GetContext())
	properties["fairlead.location"] = location
	return properties
}

// Name returns the name by which users know an item.
func Name(item *adapterpb.Item) string {
	if name := item.GetContext()[itemcontext.Filename]; name != "" { // a part
		return name
	}
	if v, ok := itemcontext.Find(item.GetContext(), "name", "attachment", "message_id"); ok {
		return v
	}
	if item.GetContext()[itemcontext.ResponseCall] != "" { // its key would suggest that it was resent
		return "response of " + item.GetContext()[itemcontext.ResponsePort]
	}
	return item.GetKey()
}
