// Package rehearsal marks the data directory of `fairlead restore --rehearsal`, and overrides the
// configuration of its node. The mark is not a setting, so no node file, deployment or command can undo it.
package rehearsal

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// markFile is in the ledger's directory, so that the two are moved and deleted together.
func markFile(dataDir string) string { return filepath.Join(dataDir, "raft", "rehearsal") }

// Mark records whether the ledger in a data directory is a rehearsal.
func Mark(dataDir string, rehearsal bool) error {
	if !rehearsal {
		return os.RemoveAll(markFile(dataDir))
	}
	return durable.Replace(markFile(dataDir), []byte("This file isolates a rehearsal from production. Do not delete it.\n"))
}

// IsMarked reports whether a data directory holds a rehearsal.
func IsMarked(dataDir string) (bool, error) {
	_, err := os.Stat(markFile(dataDir))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("check whether node.data_dir holds a rehearsal: %w", err)
	}
	return true, nil
}

// Isolate returns the node file of a standalone node that exports no traces. Such a node knows no peers,
// and protects its gossip and cluster ports with keys that no other node has.
func Isolate(file config.Node) *config.Node {
	listen := &file.Listen
	if listen.HTTPTLS && listen.HTTPCert == "" { // clients still trust the cluster's CA
		listen.HTTPCert = file.TLS.Cert
		listen.HTTPKey = file.TLS.Key
	}
	listen.Advertise = ""
	listen.Gossip = onLoopback(listen.Gossip)
	listen.Cluster = onLoopback(listen.Cluster)
	file.Cluster = config.ClusterSection{Name: file.Cluster.Name, Profile: file.Cluster.Profile, BootstrapExpect: 1, Standalone: true}
	file.TLS = config.TLSSection{}
	file.Tracing = config.TracingSection{}
	file.QueueServer.Servers = 1
	file.QueueServer.Listen = onLoopback(file.QueueServer.Listen)
	file.QueueServer.ClientListen = ""
	return &file
}

// Settings returns the cluster-wide values without those that would undo Isolate.
func Settings(values config.ClusterValues) config.ClusterValues {
	values = maps.Clone(values)
	delete(values, "queue_server.servers")
	return values
}

func onLoopback(address string) string {
	_, port, err := net.SplitHostPort(address)
	if err != nil { // it is not set
		return address
	}
	return net.JoinHostPort("127.0.0.1", port)
}
