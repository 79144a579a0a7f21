package apitypes

import "time"

// Kinds of [Notice]. Each is also a kind of [Event] and of [Step].
const (
	// NoticePossibleDuplicate means that the message was sent to a destination that may already
	// have received it.
	NoticePossibleDuplicate = "possible-duplicate"
	// NoticeFileReplaced means that the message overwrote a file that had not been consumed.
	NoticeFileReplaced = "file-replaced"
	// NoticeDeliveryInferred means that the staged file was missing after a failover, so the new
	// owner concluded that it had been published and consumed. Without a port, it means that an identical
	// item at the source counted as this message.
	NoticeDeliveryInferred = "delivery-inferred"
	// NoticeResponseLost means that the message arrived, but the destination's response, which
	// reply_from or response_to needs, is lost.
	NoticeResponseLost = "response-lost"
	// NoticeCleanupPostponed means that temporary files may remain at a port's destination.
	NoticeCleanupPostponed = "cleanup-postponed"
)

// NoticeKinds are the kinds that GET /v1/messages filters by.
var NoticeKinds = []string{NoticePossibleDuplicate, NoticeFileReplaced, NoticeDeliveryInferred, NoticeResponseLost, NoticeCleanupPostponed}

// Notice records something unusual about a message's delivery to one port.
type Notice struct {
	At time.Time `json:"at"`
	// Kind is one of NoticeKinds.
	Kind string `json:"kind"`
	Port string `json:"port"`
	Text string `json:"text"`
}

// RecentNotices summarizes a port's unacknowledged notices of one kind from the last 24 hours.
type RecentNotices struct {
	// Messages is the number of distinct messages.
	Messages int `json:"messages"`
	// Incomplete is true if there may be more, because the cluster keeps only the latest notices.
	Incomplete bool `json:"incomplete,omitempty"`
	// First and Last are the times of the oldest and the newest notice.
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
	// Example is the name of the newest message.
	Example string `json:"example"`
}
