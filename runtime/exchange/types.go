package exchange

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/delivery"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

type (
	// Timetable controls when a location polls for items.
	Timetable = intake.Timetable
	// Waiting records when an entry started waiting at its source.
	Waiting = intake.Waiting
	// Succession lists the locations that may have read a location's items before a deployment.
	Succession = delivery.Succession
	// ContentStore stores the content of items that their source may no longer have.
	ContentStore = items.ContentStore
	// ContentView is one part of an item's content, opened for an operator. The caller must close Body.
	ContentView = delivery.ContentView
	// Event is an entry in a message's history.
	Event = delivery.Event
	// TrafficRecorder counts messages.
	TrafficRecorder = delivery.TrafficRecorder
	// Failpoint is a point in the delivery of a message at which tests kill the node.
	Failpoint = delivery.Failpoint
)

const (
	// ClaimType is the content type of a claim.
	ClaimType = delivery.ClaimType
	// OfferInlineMax is the largest content that an offer may carry inline.
	OfferInlineMax = 64 << 10
)

// The failpoints, in order.
const (
	AtOffered   = delivery.AtOffered
	AtTaken     = delivery.AtTaken
	AtProcessed = delivery.AtProcessed
	AtRouted    = delivery.AtRouted
	AtIntended  = delivery.AtIntended
	AtSending   = delivery.AtSending
	AtStored    = delivery.AtStored
	AtStaged    = delivery.AtStaged
	AtSent      = delivery.AtSent
	AtDelivered = delivery.AtDelivered
	AtSettling  = delivery.AtSettling
	AtSettled   = delivery.AtSettled
	AtDone      = delivery.AtDone
)

// Failpoints lists the failpoints that every message passes, in order.
var Failpoints = delivery.Failpoints

// OpenPart opens one part of c. The part stays readable after the content's files are deleted.
func OpenPart(c *adapterpb.Content, part int) (*ContentView, error) {
	return delivery.OpenPart(c, part)
}

// CountKept adds f to the per-node counts if it is an undelivered item whose only copy is on a
// node's disk.
func CountKept(nodes map[string]int, f *pb.Fate, now time.Time) map[string]int {
	return intake.CountKept(nodes, f, now)
}
