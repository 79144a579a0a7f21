package testcluster

import (
	"os"
	"slices"
	"testing"
)

// BinaryWith returns a fairlead program that has only the named adapters next to it. Releases up to
// 0.5.0 start every installed adapter for most commands, which takes over a second of CPU. It returns
// the original program if that cannot be linked.
func (b Build) BinaryWith(t testing.TB, adapters ...string) string {
	t.Helper()
	linked := BuildIn(t.TempDir())
	_, err := b.Filter(linked.Adapters, func(name string) bool { return slices.Contains(adapters, name) })
	must(t, err)
	if os.Link(b.Binary, linked.Binary) != nil {
		return b.Binary
	}
	return linked.Binary
}
