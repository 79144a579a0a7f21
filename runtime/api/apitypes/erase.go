package apitypes

import "time"

// ErasedProperty marks a message whose content and other properties were erased.
const ErasedProperty = "fairlead.erased"

// EraseRequest is the body of POST /v1/messages/erase, and of its preview.
type EraseRequest struct {
	// Filter selects at most 10000 messages. It always includes the history, and cannot be empty or have a limit.
	// Its text, and each word of its search, must be a whole value.
	Filter MessageFilter `json:"filter" jsonschema:"required"`
	// IDs are the matches to erase, usually all of the preview's. The preview ignores them.
	IDs []string `json:"ids,omitempty"`
}

// ErasePreview says what an erasure would cover.
type ErasePreview struct {
	// Messages are the finished matches, newest first.
	Messages []EraseCandidate `json:"messages"`
	// Related counts the messages that are erased with them: their parts, responses, resent copies and interrupted attempts, and
	// the messages whose content includes a matching part or response.
	Related int `json:"related"`
	// Unfinished counts the messages that are left alone, because they or their items are not finished.
	Unfinished int `json:"unfinished"`
	// Partial counts the messages that are left alone, because they have the search text only within a longer
	// value. PartialValues has some of those values.
	Partial       int      `json:"partial"`
	PartialValues []string `json:"partial_values,omitempty"`
	// Unexamined has the messages whose stored content may concern the search, but has no properties to tell.
	// They are left alone. Each node lists at most 1000.
	Unexamined []EraseCandidate `json:"unexamined"`
	// Coverage says whether further messages may match.
	Coverage *Coverage `json:"coverage,omitempty"`
}

// EraseCandidate is a message in an ErasePreview.
type EraseCandidate struct {
	ID       string `json:"id"`
	Location string `json:"location"`
	Name     string `json:"name"`
	State    string `json:"state"`
	// Received is when the item was read; nil if that is unknown.
	Received *time.Time `json:"received,omitempty"`
	// Matched has the values that match the filter's text and search.
	Matched []Match `json:"matched,omitempty"`
}

// EraseReply is the response of POST /v1/messages/erase.
type EraseReply struct {
	// Erased counts the erased messages, including the related ones.
	Erased int `json:"erased"`
	// Unfinished is as in ErasePreview.
	Unfinished int `json:"unfinished"`
	// Unexamined counts the messages in ErasePreview.Unexamined.
	Unexamined int `json:"unexamined"`
	// Unconfirmed lists the nodes that may still have data of this erasure, or of an earlier one.
	Unconfirmed []UnconfirmedNode `json:"unconfirmed"`
}

// UnconfirmedNode is a node that has not confirmed an erasure.
type UnconfirmedNode struct {
	Node string `json:"node"`
	// Reason follows the node's name in a sentence, such as "is down".
	Reason string `json:"reason"`
}
