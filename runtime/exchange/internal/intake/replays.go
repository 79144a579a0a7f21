package intake

import (
	"cmp"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A broker offers a settled message again if it has lost the acknowledgment, or if an operator has
// rewound the consumer. The adapter reports the latter, and the offer then becomes a new message.

// replayedBy returns the ID of the message that an offer replays, or "". It is called when the offer
// arrives, because an offer whose message is settled while it waits is only stale.
func (t *fateTable) replayedBy(offered *adapterpb.Item) string {
	f := t.ofAnyNode(offered.GetKey())
	acknowledged := f.GetState() == pb.Fate_SETTLED && !f.IsOutstanding()
	if acknowledged && items.PredatesRewind(f, offered) {
		return f.GetMessageId()
	}
	return ""
}

// isReplayed reports whether a fate is still that of the replayed message.
func isReplayed(f *pb.Fate, id string) bool { return id != "" && f.GetMessageId() == id }

// isBeingReplayed reports whether a change concerns only the message that a version replays. That
// message may expire while the version waits, which must not cost the version its place.
func (r *records) isBeingReplayed(key string, was, f *pb.Fate) bool {
	v := r.byKey[key]
	return v != nil && isReplayed(cmp.Or(f, was), v.replays)
}
