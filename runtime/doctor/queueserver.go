package doctor

import (
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// QueueServer checks the machine against the needs of the node's queue server.
func QueueServer(n *config.Node) []Finding {
	if !n.QueueServer.Enabled {
		return nil
	}
	if err := queueserver.Installed(n.Node.AdapterDirs); err != nil {
		return []Finding{{"queue server", Wrong, err.Error(), "install the package of this version of Fairlead whole"}}
	}
	free, _, ok := datadir.Space(n.Node.DataDir)
	if most := uint64(n.QueueServer.MaxBytes); ok && free < most/10 {
		return []Finding{{"queue server", Warning, fmt.Sprintf("may use %d MiB, and the disk has %d MiB left", most>>20, free>>20), "make room, or lower queue_server.max_bytes"}}
	}
	return []Finding{{About: "queue server", State: Fine, Text: fmt.Sprintf("is installed, and may use %d MiB", n.QueueServer.MaxBytes>>20)}}
}
