package files

import "github.com/fairlead-io/fairlead/sdk"

// Reads returns the [sdk.Reads] for receive locations whose properties embed [Selection] and
// [PickupOptions] and include a directory property.
func Reads() sdk.Reads {
	return sdk.Reads{
		Directory: "directory", Depth: "max_depth", Pattern: "pattern", IgnoreCase: "ignore_case", Files: true,
		Filters: []string{"regexp", "exclude", "exclude_directories", "min_age", "max_size", "done_file"},
		Keeps:   "after_delivery=keep", Shared: []string{"claim=true"}, Keys: []string{"retake", "retake_interval"},
		Competing: "claim=true",
		Problem:   "can pick up the same files as {{other}}: {{shared}}",
		Remedy:    "use patterns that do not overlap, or use one location and list all ports under to",
	}
}

// Writes returns the [sdk.Writes] for send ports whose properties include directory, name and
// if_exists, as in [Placement].
func Writes() sdk.Writes {
	return sdk.Writes{Directory: "directory", Name: "name", Renames: "if_exists=rename"}
}
