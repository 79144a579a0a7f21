// Package sorted returns map keys in sorted order, for deterministic iteration.
package sorted

import (
	"cmp"
	"maps"
	"slices"
)

// Keys returns the keys of a map in order.
func Keys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
