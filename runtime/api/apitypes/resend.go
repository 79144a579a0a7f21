package apitypes

import "time"

// ResendPreviewRequest is the body of POST /v1/messages/resend-preview.
type ResendPreviewRequest struct {
	// Filter selects at most 10000 messages. It always includes the history, and cannot have a limit.
	// Discarded messages are skipped unless it selects that state.
	Filter MessageFilter `json:"filter"`
	// Port is the send port for the new messages. Default: each location's current ports or routes.
	Port string `json:"port,omitempty"`
	// ResentBefore includes the messages that were last resent before this time. By default, all
	// messages that were already resent are skipped.
	ResentBefore time.Time `json:"resent_before,omitzero"`
}

// ResendPreview says which of the matching messages can be resent.
type ResendPreview struct {
	// Messages can be resent. They are in the order of their first delivery.
	Messages []ResendCandidate `json:"messages"`
	// Skipped cannot be resent.
	Skipped []ResendCandidate `json:"skipped"`
	// Derived counts the matching copies, responses and parts. They are in neither list, because
	// resending their original creates them again.
	Derived int `json:"derived"`
	// Warnings say that resending can overwrite newer data, or that this could not be checked.
	Warnings []string `json:"warnings,omitempty"`
	// Coverage says whether further messages may match.
	Coverage *Coverage `json:"coverage,omitempty"`
}

// ResendCandidate is a message in a ResendPreview.
type ResendCandidate struct {
	ID       string `json:"id"`
	Location string `json:"location"`
	Name     string `json:"name"`
	// Received is when the item was read; nil if that is unknown.
	Received *time.Time `json:"received,omitempty"`
	// Resends is the number of earlier resends. Pass it as if_resends.
	Resends int64 `json:"resends"`
	// SupersededBy is the ID of the newest version of the same record, if that is another message.
	SupersededBy string `json:"superseded_by,omitempty"`
	// Reason says why the message is skipped.
	Reason string `json:"reason,omitempty"`
}
