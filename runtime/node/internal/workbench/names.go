package workbench

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// writtenNames is as in [config.WrittenNames]. Runs use an endpoint's own name, and edits that of its entry.
type writtenNames map[[2]string]string

func (d draft) writtenNames() writtenNames { return config.WrittenNames(d.Name, []byte(d.Source)) }

// in returns the sorted names of a section's endpoints.
func (n writtenNames) in(section string) (names []string) {
	for endpoint := range n {
		if endpoint[0] == section {
			names = append(names, endpoint[1])
		}
	}
	slices.Sort(names)
	return names
}

// pathOf returns the path in the file for a path within an endpoint.
func (n writtenNames) pathOf(path []string) []string {
	if len(path) < 2 || n[[2]string(path)] == "" {
		return path
	}
	return slices.Concat([]string{path[0], n[[2]string(path)]}, path[2:])
}
