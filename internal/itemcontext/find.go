// Package itemcontext looks up an item's context properties regardless of its adapter. Adapters
// report an item's name, size and time as ADAPTER.name, ADAPTER.size and ADAPTER.modified.
package itemcontext

import "strings"

// Find returns the property whose name has the given last component, such as ftp.size for size.
// If several match, it returns the alphabetically first.
func Find(context map[string]string, last string) (value string, ok bool) {
	first := ""
	for name, v := range context {
		adapter, rest, _ := strings.Cut(name, ".")
		if rest != last || adapter == "custom" || adapter == "fairlead" || v == "" {
			continue
		}
		if !ok || adapter < first {
			first, value, ok = adapter, v, true
		}
	}
	return value, ok
}
