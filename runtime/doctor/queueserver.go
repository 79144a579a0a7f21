package doctor

import (
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// QueueServer checks the machine against the requirements of the node's queue server.
func QueueServer(n *config.Node) []Finding {
	if !n.QueueServer.Enabled {
		return nil
	}
	if err := queueserver.Installed(n.Node.AdapterDirs); err != nil {
		return []Finding{{"queue server", Wrong, err.Error(), "install the complete package for this version of Fairlead"}}
	}
	free, _, ok := datadir.Space(n.Node.DataDir)
	if limit := uint64(n.QueueServer.MaxBytes); ok && free < limit/10 {
		return []Finding{{"queue server", Warning, fmt.Sprintf("storage limit is %d MiB, but the disk has only %d MiB free", limit>>20, free>>20), "free up space, or lower queue_server.max_bytes"}}
	}
	return []Finding{{About: "queue server", State: Fine, Text: fmt.Sprintf("installed, storage limit %d MiB", n.QueueServer.MaxBytes>>20)}}
}
