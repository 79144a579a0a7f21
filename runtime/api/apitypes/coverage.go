package apitypes

import (
	"strings"
	"time"
)

// Coverage says whether an answer from the message history can lack messages, and why.
type Coverage struct {
	// Complete is true if the answer covers the whole selection.
	Complete bool `json:"complete"`
	// Since is where the history begins. It is omitted if nothing has ever been removed from it.
	Since *time.Time `json:"since,omitempty"`
	// MissingNodes are the nodes whose history for the period is unavailable, wholly or in part.
	MissingNodes []string `json:"missing_nodes,omitempty"`
	// Gaps describes everything that the answer lacks, for display. It is empty if Complete is true.
	Gaps []string `json:"gaps,omitempty"`
	// Notes has further details, for display. They do not make the answer incomplete.
	Notes []string `json:"notes,omitempty"`
}

// IsIncomplete reports whether the answer is known to have gaps. c may be nil.
func (c *Coverage) IsIncomplete() bool { return c != nil && !c.Complete }

// Summary returns the gaps on one line.
func (c *Coverage) Summary() string { return strings.Join(c.Gaps, "; ") }
