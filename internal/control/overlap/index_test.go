package overlap

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

var folders = Rules{Reads: sdk.Reads{Directory: "directory", Pattern: "pattern", Depth: "depth", IgnoreCase: "fold", Equal: []string{"bucket"}}}

func TestIndexMissesNoConflict(t *testing.T) {
	var all []Endpoint
	for _, directory := range []string{"", "/", "/in", "in/", "/in/a", "/in/a/b", "/inbox"} {
		for _, pattern := range []string{"", "a*", "A*", "ab?", "[a-c]*", "b.csv", "a\u00dc*", "aU\u0308*"} {
			for depth := range 3 {
				all = append(all, Endpoint{"directory": directory, "pattern": pattern, "depth": depth, "fold": depth == 0})
			}
		}
	}
	for range 2 {
		var index Index
		for i, e := range all {
			found := index.Add(folders, e)
			for j, other := range all[:i] {
				if _, conflict := folders.Conflict(e, other); conflict && !slices.Contains(found, j) {
					t.Fatalf("%v is in conflict with %v, which the index did not return", e, other)
				}
			}
		}
		slices.Reverse(all)
	}
}

func TestIndexKeepsPartnersApart(t *testing.T) {
	for property, format := range map[string]string{"directory": "/in/p%d", "pattern": "P%d_*.xml", "bucket": "p%d"} {
		var index Index
		for i := range 200 {
			if found := index.Add(folders, Endpoint{property: fmt.Sprintf(format, i)}); len(found) > 0 {
				t.Fatalf("%s: partner %d is compared with %v", property, i, found)
			}
		}
	}
}
