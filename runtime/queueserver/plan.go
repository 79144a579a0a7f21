package queueserver

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Peer is a node with a queue server, this one included.
type Peer struct {
	// Name is the server's name; see ServerName.
	Name    string
	Address string
	Alive   bool
}

// FullReplicas is the number of replicas that every queue gets once there are that many servers.
const FullReplicas = 3

// replicas returns the number of replicas of each queue for a number of servers.
func replicas(servers int) int {
	if servers < FullReplicas {
		return 1
	}
	return FullReplicas
}

// These directories show whether a single server has used a directory, or one of several.
const (
	loneQueues    = "jetstream/$G/streams"
	clusteredMeta = "jetstream/$SYS/_js_/_meta_"
)

// formed reports whether a server with this disk has been one of several.
func formed(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, clusteredMeta))
	return err == nil
}

// checkDir refuses a directory whose queues would be lost. One of several servers deletes queues
// that the others do not know, and a single server cannot open replicated queues.
func checkDir(dir string, servers int) error {
	switch {
	case servers == 1 && formed(dir):
		return fmt.Errorf("%s has queues of several servers, and queue_server.servers is 1: set it to the number of before", dir)
	case servers == 1 || formed(dir):
		return nil
	}
	queues, err := os.ReadDir(filepath.Join(dir, loneQueues))
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(queues) == 0 {
		return nil
	}
	if err != nil {
		return err
	}
	return fmt.Errorf("%s has queues of a server that was alone, such as %s: write queue_server.servers: 1 until they are empty, then remove the directory and set it to %d", dir, queues[0].Name(), max(servers, FullReplicas))
}

// routes returns the addresses of all servers, or why this server cannot start yet. The first
// start needs all servers, so that they agree on their number. A later start needs one other
// server, as does the first if the number is not configured (0): NATS has no cluster of one.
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
			hint = "; queues do not work until another node joins. If this node stays alone, run `fairlead cluster set queue_server.servers=1`"
		}
		return nil, fmt.Errorf("waits for other nodes with a queue server: %d of %d are there%s", alive, want, hint)
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}
