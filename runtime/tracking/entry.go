package tracking

import (
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
)

// Entry kinds, in their usual order.
const (
	Received = "received" // the item was read from its source
	// TakenAgain means that the item was picked up again after an earlier attempt or owner. Text
	// has the reason.
	TakenAgain = "taken-again"
	// Asked means that Port was probed for the message. Text has the result and the resulting
	// action.
	Asked     = "asked"
	Counted   = "counted"   // Counts has the record counts of one step of the location, or of Port
	Processed = "processed" // the steps of the location, or of Port, have set the properties in Context
	Split     = "split"     // steps have split the item; each part is a message with its own history
	Routed    = "routed"    // the message goes to Port; one step for each port
	Sent      = "sent"      // Port has acknowledged the message
	Dropped   = "dropped"   // the source or Port did not forward the part or property in Text, or a step dropped the message
	Responded = "responded" // the response of Port became a new message; Text has its ID
	Replied   = "replied"   // the outcome of a chain of calls is ready for the sender of the request
	Failed    = "failed"    // an attempt at Port failed with the error in Text
	Suspended = "suspended" // the message waits for an operator's decision; Text has the reason
	Resumed   = "resumed"   // an operator has resumed the message
	Discarded = "discarded" // an operator has discarded the message
	Finished  = "finished"  // an item that stays at its source needs no further delivery, or Text counts finished parts
	Settled   = "settled"   // the source has confirmed the item's settlement
	Resent    = "resent"    // an operator has sent the content again; Copy has the new message's ID
	// ResendStarted is recorded before the copy is stored. Without a matching Resent, the outcome is unknown.
	ResendStarted = "resend-started"
)

// WrittenPrefix precedes the name at the destination in the Text of a Sent step.
const WrittenPrefix = "written as "

// Entry is one event in a message's history. Values that exceed their limits are truncated and
// end in "… (cut)".
type Entry struct {
	// At is the time of the event. The zero time and future times are replaced by the
	// current time.
	At time.Time `json:"at"`
	// Message is the message's ID; at most 256 bytes. A step without an ID is not stored.
	Message string `json:"message"`
	// Location is the receive location's name; at most 256 bytes. Every step needs it,
	// because queries by location only find steps that have it.
	Location string `json:"location"`
	// Key is the item's key at its source; at most 1 KiB.
	Key string `json:"key,omitempty"`
	// Kind is one of the constants above. Other kinds are stored but do not affect the state.
	Kind string `json:"kind"`
	// Node is the node on which the event happened; at most 256 bytes.
	Node string `json:"node,omitempty"`
	// Port is the send port that the step applies to, or empty if it applies to the whole message.
	Port string `json:"port,omitempty"`
	// Attempt is the attempt number at Port, starting at 1. It is 0 if the step is not an attempt.
	Attempt int `json:"attempt,omitempty"`
	// Size is the content's size in bytes; 0 if unknown.
	Size int64 `json:"size,omitempty"`
	// Text is the error or reason; at most 4 KiB. It is stored unchanged, so the caller must
	// remove secrets.
	Text string `json:"text,omitempty"`
	// Name is a readable name of the message, such as its file name; at most 1 KiB.
	Name string `json:"name,omitempty"`
	// Context holds the message's properties and is stored only with received and processed
	// steps. Each value is limited to 2 KiB, and the total to 8 KiB. Properties are added in key order, and the
	// property "(cut)" counts those that did not fit. If a property's name suggests a secret,
	// its value is replaced by "(not kept)". Credentials in URLs and query strings are masked.
	Context map[string]string `json:"context,omitempty"`
	// Facts take their space from Context.
	Facts
}

// Limits of a step's fields, in bytes.
const (
	maxName    = 256 // of messages, locations, kinds, nodes and ports
	maxKey     = 1 << 10
	maxText    = 4 << 10
	maxValue   = 2 << 10
	maxContext = 8 << 10
)

const (
	cutMark           = "… (cut)"
	cutKey            = "(cut)"
	typicalProperties = 24 // enough for the properties of most messages
	cutSpare          = 64 // bytes reserved for the "(cut)" property
	lengths           = 4  // bytes for the lengths of a property's key and value
)

// cut returns the part of s that fits into limit bytes, in whole characters, and the mark to
// append if s was longer.
func cut(s string, limit int) (kept, mark string) {
	if len(s) <= limit {
		return s, ""
	}
	n := limit - len(cutMark)
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n], cutMark
}

// truncate returns s as it is stored, truncated to the limit.
func truncate(s string, limit int) string {
	kept, mark := cut(s, limit)
	return kept + mark
}

// eachStoredProperty calls add for each property that fits in room bytes, in key order, with its
// value truncated and redacted.
func eachStoredProperty(context map[string]string, room int, add func(key, value, mark string)) {
	var few [typicalProperties]string
	keys := few[:0]
	for k := range context {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	left, missing := room-cutSpare, 0
	for _, k := range keys {
		if k == factsKey { // a sender must not be able to forge them
			continue
		}
		value, mark := cut(credential.Names(nil).Property(k, mask.Data(context[k])), maxValue)
		need := lengths + len(k) + len(value) + len(mark)
		if need > left {
			missing++
			continue
		}
		left -= need
		add(k, value, mark)
	}
	if missing > 0 {
		add(cutKey, fmt.Sprintf("%d more properties", missing), "")
	}
}
