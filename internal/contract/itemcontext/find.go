// Package itemcontext looks up an item's context properties regardless of its adapter. Adapters
// report an item's name, size and time as ADAPTER.name, ADAPTER.size and ADAPTER.modified.
package itemcontext

import (
	"slices"
	"strings"
)

// Find returns the property whose name has the given last component, such as ftp.size for size.
// If several match, it returns the alphabetically first. Further components are fallbacks, in order.
func Find(context map[string]string, last ...string) (value string, ok bool) {
	first, best := "", len(last)
	for name, v := range context {
		adapter, rest, _ := strings.Cut(name, ".")
		rank := slices.Index(last, rest)
		if rank < 0 || adapter == "custom" || adapter == "fairlead" || v == "" {
			continue
		}
		if rank < best || rank == best && adapter < first {
			first, best, value, ok = adapter, rank, v, true
		}
	}
	return value, ok
}
