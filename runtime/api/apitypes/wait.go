package apitypes

import "time"

// The values of Wait.Cause.
const (
	WaitRetry  = "retry"
	WaitDown   = "down"
	WaitPaused = "paused"
	WaitBusy   = "busy"
	WaitRate   = "rate"
)

// Wait says why a message is in the queue of a send port.
type Wait struct {
	Port string `json:"port"`
	// Cause is retry (an attempt has failed), down, paused (the port is stopped or outside its window,
	// or the location is stopped), busy (earlier messages go first) or rate (the port sends
	// it as soon as its rate allows).
	Cause string `json:"cause"`
	// Reason is the latest error, or the reason for the pause.
	Reason string `json:"reason,omitempty"`
	// Since is when the port went down.
	Since *time.Time `json:"since,omitempty"`
	// NextAttempt is the earliest time of the next attempt, if that is known. A port that is down is
	// tried with one message, which may be another.
	NextAttempt *time.Time `json:"next_attempt,omitempty"`
}
