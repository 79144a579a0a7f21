package queueserver

import (
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
)

// Peer is a node that runs a queue server, including this node.
type Peer struct {
	// Name is the server's name; see ServerName.
	Name    string
	Address string
	Alive   bool
}

// FullReplicas is the number of replicas that every queue gets once there are that many servers.
// In a cluster of five or more, the queue server adds two more.
const FullReplicas = 3

// replicas returns the number of replicas of each queue for a number of servers.
func replicas(servers int) int {
	if servers < FullReplicas {
		return 1
	}
	return FullReplicas
}

// checkDir rejects a directory whose queues would be lost. A clustered server deletes queues
// that its peers do not know, and a standalone server cannot open replicated queues.
func checkDir(dir string, servers int) error {
	store := natsstore.Dir(dir)
	switch {
	case servers == 1 && store.WasClustered():
		return fmt.Errorf("%s contains replicated queues, but queue_server.servers is 1; restore the previous value", dir)
	case servers == 1 || store.WasClustered():
		return nil
	}
	queues, err := store.Streams()
	if err != nil || len(queues) == 0 {
		return err
	}
	return fmt.Errorf("%s contains queues from a standalone server, such as %s; set queue_server.servers: 1 until they are empty, then remove the directory and set it to %d", dir, queues[0], max(servers, FullReplicas))
}

// routes returns the addresses of all servers, or the reason why this server cannot start yet.
// The first start needs all servers, so that they agree on the cluster size. A later start, or a
// first start with no configured size (0), needs one other server, because NATS cannot form a
// cluster of one.
func routes(peers []Peer, servers int, formed bool) ([]string, error) {
	if servers == 1 {
		return nil, nil
	}
	var all []string
	alive := 0
	for _, p := range peers {
		if p.Alive {
			alive++
		}
		if p.Alive || formed {
			all = append(all, p.Address)
		}
	}
	want := servers
	if formed || servers == 0 {
		want = 2
	}
	if alive < want {
		hint := ""
		if servers == 0 && !formed {
			hint = "; queues do not work until another node joins. After a restore, the other nodes can join only with empty data directories. " +
				"If this is the only node, run `fairlead cluster set queue_server.servers=1`"
		}
		return nil, fmt.Errorf("is waiting for other queue servers: %d of %d are up%s", alive, want, hint)
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}
