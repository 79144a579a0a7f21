package appname

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/spelling"
)

const (
	maxTypos       = 2
	maxSuggestions = 5
)

// Closest returns the known names that are most like name, with or without their application.
func Closest(name string, known []string) (closest []string) {
	name = strings.ToLower(name)
	least := min(maxTypos, len(name)/2)
	for _, candidate := range known {
		full := strings.ToLower(candidate)
		if len(name) > len(full)+maxTypos {
			continue // this also limits the work for a huge name
		}
		distance := min(spelling.Distance(name, full), spelling.Distance(name, Local(full)))
		if distance < least {
			least = distance
			closest = nil
		}
		if distance == least {
			closest = append(closest, candidate)
		}
	}
	slices.Sort(closest)
	closest = slices.Compact(closest)
	return closest[:min(len(closest), maxSuggestions)]
}
