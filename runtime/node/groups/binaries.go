package groups

import (
	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

// chosenBinaries has the checksums that a plan uses.
type chosenBinaries map[adapterUse]string

type adapterUse struct{ application, adapter string }

// chooser returns planning.Node.Binary for a deployment, and records its choices. While the node
// lacks a pinned binary, what runs keeps the previous one, and the status reports the gap.
func (c chosenBinaries) chooser(binaries *adapters.Binaries, v *deployed.Version, previous chosenBinaries) func(host, adapter string) (string, bool) {
	return func(host, adapter string) (string, bool) {
		use := adapterUse{appname.Of(host), adapter}
		if _, chosen := c[use]; !chosen {
			c[use] = previous[use]
			if binary, err := binaries.Choose(adapter, v.PinsOf(host)[adapter].SHA256...); err == nil {
				c[use] = binary.SHA256
			}
		}
		return c[use], c[use] != ""
	}
}
