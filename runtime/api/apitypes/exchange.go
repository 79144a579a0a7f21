package apitypes

import "time"

// Kinds of [Step], in the order in which they occur.
const (
	StepReceived = "received" // the item was read from its source
	// StepTakenAgain means that the item was picked up again after an earlier attempt or a
	// change of owner. Text has the reason.
	StepTakenAgain = "taken-again"
	// StepAsked means that Port was probed for the message. Text has the result.
	StepAsked     = "asked"
	StepCounted   = "counted"   // one processing step of the location, or of Port, has finished; see Counts
	StepProcessed = "processed" // the processing steps of the location, or of Port, have set the properties in Text
	StepRouted    = "routed"    // the message was routed to Port; one step per port
	StepSent      = "sent"      // Port confirmed the message
	StepSplit     = "split"     // processing steps have split the item; each part is a message with its own history
	StepResponded = "responded" // the response of Port became a new message; Text has its ID
	StepReplied   = "replied"   // the outcome of a chain of calls is ready for the sender of the request
	StepDropped   = "dropped"   // the source or Port did not forward the part or property in Text, or a step dropped the message
	StepFailed    = "failed"    // an attempt at Port failed with the error in Text
	StepSuspended = "suspended" // waiting for an operator; Text has the reason
	StepResumed   = "resumed"   // delivery was resumed; Text says by whom
	StepDiscarded = "discarded" // an operator discarded the message
	StepFinished  = "finished"  // an item that stays at its source needs no further delivery, or Text counts finished parts
	StepSettled   = "settled"   // the source confirmed that the item is settled
	StepResent    = "resent"    // an operator sent the content again; Text has the new message's ID
	// StepAcknowledged means that the sender was sent the receipt in Text.
	StepAcknowledged = "acknowledged"
	// StepResendStarted precedes StepResent. If it stands alone, the copy in Text may or may not have been sent.
	StepResendStarted = "resend-started"
)

// Step is an entry in a message's history.
type Step struct {
	At time.Time `json:"at"`
	// Kind is StepReceived, StepTakenAgain, StepAsked, StepSplit, StepRouted, StepSent, StepResponded, StepReplied, StepDropped, StepFailed,
	// StepCounted, StepProcessed, StepSuspended, StepResumed, StepDiscarded, StepReplaced, StepFinished, StepSettled, StepAcknowledged, or one of NoticeKinds.
	Kind string `json:"kind"`
	// Node is the node that performed the step.
	Node string `json:"node"`
	// Port is the send port involved. It is empty if the step applies to the whole message.
	Port string `json:"port,omitempty"`
	// Text is the error or reason, for display.
	Text string `json:"text,omitempty"`
	// Written is the name that a sent message has at its destination, if the adapter reports one.
	Written string `json:"written,omitempty"`
	// Size is the content length in bytes; 0 if unknown.
	Size int64 `json:"size,omitempty"`
	// Attempt is the attempt number at Port, starting at 1; 0 if not applicable.
	Attempt int `json:"attempt,omitempty"`
	// Counts is set if Kind is StepCounted.
	Counts *StepCounts `json:"counts,omitempty"`
	// Message is the ID of the message that took the step, and Location is where that was received. They
	// are set only in a journey.
	Message  string `json:"message,omitempty"`
	Location string `json:"location,omitempty"`
}

// StepCounts accounts for one processing step's work on a message and all of its parts.
type StepCounts struct {
	// Step is the step's number and name, such as "step 2 (split)".
	Step string `json:"step"`
	// Unit is "records", or "messages" if the step does not count records.
	Unit string `json:"unit"`
	// In is the number read, including the skipped ones.
	In int64 `json:"in"`
	// Out is the number written or passed on.
	Out int64 `json:"out"`
	// Skipped is the number deliberately left out, such as blank rows.
	Skipped int64 `json:"skipped"`
	// FailedParts is the number of parts that failed in this step.
	FailedParts int64 `json:"failed_parts,omitempty"`
}

// Attempt is a failed send attempt.
type Attempt struct {
	At    time.Time `json:"at"`
	Port  string    `json:"port"`
	Error string    `json:"error"`
}

// MessageList is the response of GET /v1/messages.
type MessageList struct {
	Messages []Message `json:"messages"`
	// Truncated is true if more messages match than the filter's limit allows.
	Truncated bool `json:"truncated"`
	// Warnings say if the search has stopped early, or items wait at their sources. For an empty list, they also give the names in the
	// filter that are not deployed, and the items that it does not cover.
	Warnings []string `json:"warnings,omitempty"`
	// Coverage is set if the filter includes the history.
	Coverage *Coverage `json:"coverage,omitempty"`
}

// MessageCommand is the body of POST /v1/messages/resume and POST /v1/messages/discard. It
// selects messages either by ID or by filter.
type MessageCommand struct {
	// IDs has at most MaxMessageIDs entries. Each may be a unique prefix of at least eight
	// characters.
	IDs []string `json:"ids,omitempty"`
	// Filter selects all matching suspended messages. Its limit is ignored, and it cannot select
	// other states or history. An empty filter selects all suspended messages.
	Filter *MessageFilter `json:"filter,omitempty"`
	// Port redirects resumed messages: it replaces the ports that have not confirmed them. If it
	// is empty, messages keep their ports, and messages that matched no route are routed again. It
	// is not allowed for discard.
	Port string `json:"port,omitempty"`
}

// MaxMessageIDs is the maximum number of IDs in one command.
const MaxMessageIDs = 1000

// CommandReply is the result of a MessageCommand.
type CommandReply struct {
	// Done is the number of messages that the command was applied to.
	Done int `json:"done"`
	// Skipped lists the messages that it was not applied to.
	Skipped []SkippedMessage `json:"skipped"`
	// Warnings name the ports that may already have a discarded or redirected message, and the resumed
	// messages that a newer version has overtaken.
	Warnings []string `json:"warnings,omitempty"`
}

// SkippedMessage is a message that a command was not applied to.
type SkippedMessage struct {
	ID string `json:"id"`
	// Reason explains why, for display.
	Reason string `json:"reason"`
}

// Commands for a receive location. Start and stop persist across restarts and deployments.
const (
	// LocationStart undoes LocationStop.
	LocationStart = "start"
	// LocationStop stops receiving new items. Items in flight are finished.
	LocationStop = "stop"
	// LocationPoll polls the source now, regardless of the schedule. It is rejected if the
	// location is stopped or outside its window.
	LocationPoll = "poll"
	// LocationAsNew and LocationAsDelivered release a location that has been held since a backup
	// was restored. Unknown items at its source are then sent or treated as delivered,
	// respectively.
	LocationAsNew       = "release-as-new"
	LocationAsDelivered = "release-as-delivered"
)

// LocationCommands lists the commands that the API accepts for a receive location.
var LocationCommands = []string{LocationStart, LocationStop, LocationPoll, LocationAsNew, LocationAsDelivered}

// PositionRequest is the body of POST /v1/locations/{name}/position.
type PositionRequest struct {
	// Position is the new position, in the adapter's notation.
	Position string `json:"position"`
}

// Commands for a send port. They persist across restarts and deployments.
const (
	// PortStart undoes PortStop.
	PortStart = "start"
	// PortStop stops sending. The port's messages wait without using up attempts.
	PortStop = "stop"
	// PortAcknowledge clears the port's alerts about past events, such as possible duplicates.
	PortAcknowledge = "acknowledge"
)

// PortCommands lists the commands that the API accepts for a send port.
var PortCommands = []string{PortStart, PortStop, PortAcknowledge}

// RouteRequest is the body of POST /v1/routes/test. It describes a hypothetical message.
type RouteRequest struct {
	// Location is the receive location it would come from.
	Location string `json:"location" jsonschema:"required"`
	// Adapter is the location's adapter. It defaults to the one in the deployment.
	Adapter string `json:"adapter,omitempty"`
	// Context has the message's properties, such as "ftp.name".
	Context map[string]string `json:"context,omitempty"`
	// Source is the text of a deployment file to test. It is validated but not deployed. If it
	// is empty, the running deployment is used. Name is the file name (default deployment.yaml),
	// which appears in findings and whose extension selects the format.
	Source string `json:"source,omitempty"`
	Name   string `json:"name,omitempty"`
}

// RouteReply says where a message would go.
type RouteReply struct {
	// To lists the send ports, in the order of the rules that name them. If it is empty, the
	// message would be suspended.
	To []string `json:"to"`
	// Reason describes what decided the result, for display.
	Reason string `json:"reason"`
	// Rules lists all routes in file order, whether or not they match. It is empty if the
	// location sets `to` itself.
	Rules []RouteRule `json:"rules"`
}

// RouteRule is a route and whether it matched the message.
type RouteRule struct {
	// Index is the route's position in the deployment, starting at 0.
	Index int `json:"index"`
	// Name is the route's name, if it has one.
	Name string `json:"name"`
	// When is the route's CEL condition. An empty condition matches everything.
	When    string   `json:"when"`
	To      []string `json:"to"`
	Matched bool     `json:"matched"`
	// Error explains why the condition could not be evaluated, such as a missing property. Such
	// a route does not match.
	Error string `json:"error,omitempty"`
}
