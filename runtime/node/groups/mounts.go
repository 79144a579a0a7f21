package groups

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/mounttable"
	"github.com/fairlead-io/fairlead/runtime/host"
)

// networkShares returns the network shares that the endpoints' absolute path properties refer
// to. It reads only the mount table, because accessing a path could block.
func networkShares(endpoints []host.Endpoint) (names []string) {
	mounts, _ := mounttable.Read(mounttable.Path) // only Linux has it
	for _, e := range endpoints {
		for _, value := range e.Properties {
			path, ok := value.(string)
			if !ok || !filepath.IsAbs(path) {
				continue
			}
			if m := mounts.At(filepath.Clean(path)); m.IsShare() {
				names = append(names, fmt.Sprintf("%s (%s, %s)", m.Point, m.Type, m.Source))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
