package doctor

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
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

// queueServers says how many of the cluster's queue servers may be lost.
func queueServers(s *api.Status) []Finding {
	var running, others []string
	for _, n := range s.Nodes {
		switch q := n.QueueServer; {
		case q == nil:
		case q.State == "running":
			running = append(running, n.Name)
		default:
			others = append(others, n.Name+" ("+q.State+": "+orUnknown(q.Reason)+")")
		}
	}
	switch {
	case len(running)+len(others) == 0:
		return nil
	case len(others) > 0:
		return []Finding{{"queue servers", Warning, "do not run on " + strings.Join(others, ", "), "see `fairlead status`"}}
	}
	return []Finding{{About: "queue servers", State: Fine, Text: "run on " + strings.Join(running, ", ")}}
}
