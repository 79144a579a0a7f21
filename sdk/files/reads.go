package files

import "github.com/fairlead-io/fairlead/sdk"

// Reads is the [sdk.Reads] of receive locations whose properties embed [Selection] and [Taking], and
// have the property directory.
func Reads() sdk.Reads {
	return sdk.Reads{
		Directory: "directory", Depth: "max_depth", Pattern: "pattern", IgnoreCase: "ignore_case",
		Filters: []string{"regexp", "exclude", "exclude_directories", "min_age", "max_size", "done_file"},
		Keeps:   "after_delivery=keep", Shared: []string{"claim=true"}, Keys: []string{"retake", "retake_interval"},
		Problem: "can take the same files as {{other}}: {{shared}}",
		Remedy:  "give them patterns that no name has in common, or one location with all ports in to",
	}
}
