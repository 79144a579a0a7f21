package items

import (
	"strings"

	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// ResendKeyPrefix marks resent messages and responses. Their content is in the location's store,
	// and the source is never asked about them.
	ResendKeyPrefix = "resend:"
	// ResendToProperty has the ports that were chosen for such a message.
	ResendToProperty = "fairlead.resend_to"
	// LaneProperty has the lane of the message that made a call. Its response lacks the properties to compute that.
	LaneProperty = "fairlead.lane"
	// ReplyKeyPrefix marks stored replies. They are not items, and last as long as their request's fate.
	ReplyKeyPrefix = kept.ReplyKeyPrefix
)

// ResendOfProperty has the ID of the message that a resent one is a copy of.
const ResendOfProperty = "fairlead.resend_of"

// IsResend reports whether a key belongs to a resent message. A source cannot produce such a key,
// because it cannot know the ID of the message that its item will become.
func IsResend(key, message string) bool {
	id, isCopy := strings.CutPrefix(key, ResendKeyPrefix)
	return isCopy && message != "" && id == message
}

// IsCopy reports whether a version of a record was resent, and may therefore be older than the versions
// before it. f is its fate, or nil.
func IsCopy(key string, f *pb.Fate) bool {
	return strings.HasPrefix(key, ResendKeyPrefix) && f.GetCorrection() == nil
}

// IsReply reports whether a stored item is the reply to a request.
func IsReply(item *adapterpb.Item) bool {
	return item.GetRequest() != nil && strings.HasPrefix(item.GetKey(), ReplyKeyPrefix)
}
