// Package leftout holds the reasons for skipping an item that the runtime recognizes in an adapter's
// reports. Their text is part of the protocol, and must not change.
package leftout

import (
	"strings"
	"time"
)

// StaleDone is the reason for holding a file that has stopped changing, and that its done file does
// not release. It raises an alert before attention_after.
const StaleDone = "modified after its done file; if the file is complete, write the done file again with a later modification time, or see done_file_time"

const (
	unstablePrefix = "not the same for "
	beforeDuration = unstablePrefix + "the required "
	afterDuration  = " yet: still being written, or its time or size changes on every poll"
)

// Unstable returns the reason for holding an item until it has been unchanged for the given time.
func Unstable(wait time.Duration) string { return beforeDuration + wait.String() + afterDuration }

// IsUnstable reports whether reason is that of [Unstable], in the wording of any SDK.
func IsUnstable(reason string) bool { return strings.HasPrefix(reason, unstablePrefix) }

// Brief returns a reason in a form that fits on a status line.
func Brief(reason string) string {
	if rest, ok := strings.CutPrefix(reason, beforeDuration); ok {
		return "waiting until unchanged for " + strings.TrimSuffix(rest, afterDuration)
	}
	return reason
}
