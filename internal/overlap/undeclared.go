package overlap

import (
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
)

// conventional returns the declaration of an adapter that was built before adapters could declare
// what they read. Deployments with such binaries are accepted and refused as they always were, by
// the property names of that time. Do not extend this: new adapters declare their own rules.
func (s schema) conventional() sdk.Reads {
	switch {
	case s.Properties["directory"] != nil && s.Properties["pattern"] != nil:
		return sdk.Reads{
			Directory: "directory", Depth: "max_depth", Pattern: "pattern", IgnoreCase: "ignore_case",
			Filters: []string{"regexp", "exclude", "exclude_directories", "min_age", "max_size", "done_file"},
			Keeps:   "after_delivery=keep", Shared: []string{"claim=true"}, Keys: []string{"retake", "retake_interval"},
			Problem: "can take the same files as {{other}}: {{shared}}",
			Remedy:  "give them patterns that no name has in common, or one location with all ports in to",
		}
	case slices.Contains(s.Context, "mail.uid"):
		r := sdk.Reads{
			Members: []string{"mailbox", "mailboxes"},
			Equal:   []string{"search_from", "search_subject", "search_flag", "search_days"},
			Lock:    "session_lock=true",
			Problem: "reads the same mailbox as {{other}}: both may deliver each mail",
			Remedy:  "read it with one location that has all ports in to",
		}
		if s.Properties["session_lock"] != nil {
			r.Remedy += ", or set session_lock: true at both if the server lets in one session at a time"
		}
		return r
	}
	return sdk.Reads{
		Lock: "session_lock=true", Keeps: "after_delivery=keep",
		Cursor: "consumer", Topic: "subject", Wildcards: "*>",
		Members: []string{"partitions"}, All: "all", Member: "partition",
		Requires: "partitions", Refuse: true,
		Problem: "reads {{shared}}, as {{other}} does for the same consumer: both would deliver its messages",
		Remedy:  "give each partition to one location, or name another consumer",
	}
}
