package tracking

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/mask"
)

// Kinds of steps, in the order in which a message takes them.
const (
	Received = "received" // the item was read from its source
	// TakenAgain: the item was taken up again after an earlier attempt or owner; Text says why.
	TakenAgain = "taken-again"
	// Asked: Port was asked whether it has the message; Text has the answer, and what follows.
	Asked     = "asked"
	Routed    = "routed"    // the message goes to Port; one step for each port
	Sent      = "sent"      // Port has acknowledged the message
	Failed    = "failed"    // an attempt at Port failed with the error in Text
	Suspended = "suspended" // the message waits for an operator's decision; Text has the reason
	Resumed   = "resumed"   // an operator has resumed the message
	Discarded = "discarded" // an operator has discarded the message
	Settled   = "settled"   // the source has confirmed the last step of the item
)

// Step is one event in the history of a message. Longer values are cut to their limits and
// end in "… (cut)".
type Step struct {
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
	// Kind is one of the constants above. Other kinds are stored, but change no state.
	Kind string `json:"kind"`
	// Node is the node on which the event happened; at most 256 bytes.
	Node string `json:"node,omitempty"`
	// Port is the send port that the step concerns. Empty: the whole message.
	Port string `json:"port,omitempty"`
	// Attempt counts the attempts at Port from 1; 0 if the step is no attempt.
	Attempt int `json:"attempt,omitempty"`
	// Size is the content's size in bytes; 0 if unknown.
	Size int64 `json:"size,omitempty"`
	// Text is the error or reason; at most 4 KiB. It is stored unchanged, so the caller must
	// remove secrets.
	Text string `json:"text,omitempty"`
	// Name is a readable name of the message, such as its file name; at most 1 KiB.
	Name string `json:"name,omitempty"`
	// Context has the message's properties, and is only stored with received steps. A value
	// may have 2 KiB, all properties together 8 KiB. Properties that do not fit are left out
	// in the order of their keys, and the property "(cut)" has their number. If a property's
	// name suggests a secret, its value is replaced by "(not kept)".
	Context map[string]string `json:"context,omitempty"`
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
	notKept           = "(not kept)"
	typicalProperties = 24 // enough for the properties of most messages
	cutSpare          = 64 // bytes reserved for the property with the number of omitted ones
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

// within returns s cut to the limit, as it is stored.
func within(s string, limit int) string {
	kept, mark := cut(s, limit)
	return kept + mark
}

// secretWords are parts of the names of properties that contain secrets.
var secretWords = []string{"password", "passwd", "secret", "token", "authorization", "credential", "cookie"}

// maybeSecret reports whether a property with that name may contain a secret.
func maybeSecret(name string) bool {
	for _, t := range secretWords {
		if containsFold(name, t) {
			return true
		}
	}
	return false
}

// containsFold reports whether s contains the ASCII word, ignoring case. Unlike
// strings.Contains with lower-cased strings, it does not allocate.
func containsFold(s, word string) bool {
	for i := 0; i+len(word) <= len(s); i++ {
		if strings.EqualFold(s[i:i+len(word)], word) {
			return true
		}
	}
	return false
}

// bounded calls add for each property that fits, in the order of the names.
func bounded(context map[string]string, add func(key, value, mark string)) {
	var few [typicalProperties]string
	keys := few[:0]
	for k := range context {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	left, missing := maxContext-cutSpare, 0
	for _, k := range keys {
		value, mark := cut(mask.Data(context[k]), maxValue)
		if maybeSecret(k) {
			value, mark = notKept, ""
		}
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
