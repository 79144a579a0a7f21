// Package reasons defines why a message is suspended, why an item waits or is skipped, and why an
// endpoint fails. Decisions use a reason's code and subject. Its text is only shown.
//
// Nodes and adapters up to 0.5.0 send and store texts without codes. released.go classifies those.
package reasons

import (
	"cmp"
	"errors"
)

// Reason is a code with its fields.
type Reason struct {
	Code string
	// Subject names the port, step or node that the code refers to, if any.
	Subject string
	Text    string
	// Unlisted means that the item has left its source since it was suspended.
	Unlisted bool
}

// Other is the code of a reason that has no code of its own.
const Other = "other"

// Codes of suspensions. Codes are stored and appear in the API, so their values must not change.
const (
	SendFailed  = "send-failed" // the subject is the port; also the code of a wait
	StepFailed  = "step-failed" // the subject is a step of the location
	Unreadable  = "unreadable"  // also the code of a wait
	NoRoute     = "no-route"
	PartsFailed = "parts-failed"
	ChainFailed = "chain-failed" // a response, or what was made from it
	InDoubt     = "in-doubt"
	Operator    = "operator"
	Loop        = "loop"
	Changed     = "changed" // the item, its steps or its ports are not those with which delivery began
	Edited      = "edited"  // an earlier version was partly delivered
	Gone        = "gone"
	LeftOut     = "left-out" // gone, or excluded by newer settings
	Stranded    = "stranded" // the subject is the node that has the content
	SenderLeft  = "sender-left"
)

// Codes of items that wait.
const (
	Turn            = "turn"
	AtBroker        = "at-broker"
	NotRedelivered  = "not-redelivered"
	Port            = "port" // the subject is the port; also the code of a location's error
	Steps           = "steps"
	EarlierVersion  = "earlier-version"
	BehindPort      = "behind-port" // the subject is the port that the item ahead waits for
	BehindSuspended = "behind-suspended"
	BehindResumed   = "behind-resumed"
	BehindUnready   = "behind-unready"
	BehindStray     = "behind-stray"
	NoClaim         = "no-claim"
	NoSpace         = "no-space"
)

// Codes of entries that an adapter skips.
const (
	Unstable     = "unstable"
	Incomplete   = "incomplete"
	NoDoneFile   = "no-done-file"
	StaleDone    = "stale-done-file"
	TooLarge     = "too-large"
	TooNew       = "too-new"
	Hidden       = "hidden"
	Claimed      = "claimed"
	Ignored      = "ignored"
	Unmatched    = "unmatched"
	NewUnmatched = "new-unmatched" // set by the node
)

// Codes of the failures of endpoints and groups.
const (
	Loading            = "loading" // a location is slow to load its stored messages
	LoginPaused        = "login-paused"
	PortNotRunning     = "port-not-running"
	PartnerUnreachable = "partner-unreachable"
	SendStalled        = "send-stalled" // a warning
)

// LacksContent reports whether missing content is the only reason for a suspension.
func (r Reason) LacksContent() bool {
	return r.IsOnlyMissing() || r.Code == SenderLeft || r.Code == Stranded
}

// IsOnlyMissing reports whether an item was suspended because it had left its source.
func (r Reason) IsOnlyMissing() bool { return r.Code == Gone || r.Code == LeftOut }

// HasLeftSource reports whether an item left its source before or after its suspension.
func (r Reason) HasLeftSource() bool { return r.Unlisted || r.IsOnlyMissing() }

// String returns the text to show and store.
func (r Reason) String() string {
	if r.Unlisted {
		return r.Text + unlistedSuffix
	}
	return r.Text
}

// Mark gives an error a code.
func Mark(code string, err error) error { return &marked{err, code} }

type marked struct {
	error
	code string
}

func (e *marked) Unwrap() error      { return e.error }
func (e *marked) ReasonCode() string { return e.code }

// CodeOf returns the outermost code in an error's chain, or "".
func CodeOf(err error) string {
	var coded interface{ ReasonCode() string }
	if errors.As(err, &coded) {
		return coded.ReasonCode()
	}
	return ""
}

// OfError returns an error as a reason.
func OfError(err error) Reason { return Reason{Code: cmp.Or(CodeOf(err), Other), Text: err.Error()} }
