package api

import "context"

// StoredCopy describes what can be done with the stored copy of a message.
type StoredCopy struct {
	// Found is true if a running node has a copy.
	Found bool
	// WhyMissing is the reason if Found is false.
	WhyMissing string
	// ResendRefusal is why the message cannot be resent, or "" if it can.
	ResendRefusal string
}

// CopyChecker is a [Backend] that can check for a stored copy without revealing its content.
type CopyChecker interface {
	CheckCopy(ctx context.Context, id string) (*StoredCopy, error)
}
