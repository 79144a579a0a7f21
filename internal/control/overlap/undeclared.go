package overlap

import (
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
)

// conventional returns the implied declaration for an adapter built before adapters could
// declare what they read. It uses the property names of that time, so deployments with such
// binaries validate as they always have. Do not extend it: new adapters declare their own rules.
func (s schema) conventional() sdk.Reads {
	switch {
	case s.Properties["directory"] != nil && s.Properties["pattern"] != nil:
		return sdk.Reads{
			Directory: "directory", Depth: "max_depth", Pattern: "pattern", IgnoreCase: "ignore_case",
			Filters: []string{"regexp", "exclude", "exclude_directories", "min_age", "max_size", "done_file"},
			Keeps:   "after_delivery=keep", Shared: []string{"claim=true"}, Keys: []string{"retake", "retake_interval"},
			Problem: "can take the same files as {{other}}: {{shared}}",
			Remedy:  "use patterns that do not overlap, or use one location and list all ports under to",
		}
	case slices.Contains(s.Context, "mail.uid"):
		r := sdk.Reads{
			Members: []string{"mailbox", "mailboxes"},
			Equal:   []string{"search_from", "search_subject", "search_flag", "search_days"},
			Lock:    "session_lock=true",
			Problem: "reads the same mailbox as {{other}}, so emails may be delivered twice",
			Remedy:  "use a single location that lists all send ports in to",
		}
		if s.Properties["session_lock"] != nil {
			r.Remedy += ", or set session_lock: true on both if the server allows only one session at a time"
		}
		return r
	}
	return sdk.Reads{
		Lock: "session_lock=true", Keeps: "after_delivery=keep",
		Cursor: "consumer", Topic: "subject", Wildcards: "*>",
		Members: []string{"partitions"}, All: "all", Member: "partition",
		Requires: "partitions", Refuse: true,
		Problem: "reads {{shared}}, which {{other}} also reads with the same consumer, so its messages would be delivered twice",
		Remedy:  "assign each partition to only one location, or use a different consumer",
	}
}
