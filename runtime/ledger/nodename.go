package ledger

import (
	"errors"

	"github.com/hashicorp/raft"
)

// NodeNames returns the names under which a stopped node's ledger lists its own disk. There is none
// until the node has joined a cluster, and there can be two if the node has joined again under a new name.
func NodeNames(dataDir string) (names []string, err error) {
	d, err := openDisk("", dataDir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	servers, err := d.latestServers()
	if d.disk == "" && len(servers) > 1 { // the directory predates disk IDs, so it could be any of them
		return nil, nil
	}
	for _, s := range servers {
		if node, disk := splitID(s.ID); disk == d.disk {
			names = append(names, node)
		}
	}
	return names, err
}

// latestServers avoids raft.GetConfiguration, which panics on a full or damaged disk.
func (d *offline) latestServers() ([]raft.Server, error) {
	snapshots, err := d.snapshots.List()
	if err != nil {
		return nil, err
	}
	newest := &raft.SnapshotMeta{}
	if len(snapshots) > 0 {
		newest = snapshots[0]
	}
	last, err := d.store.LastIndex()
	if err != nil {
		return nil, err
	}
	for i := last; i > newest.Index; i-- {
		var entry raft.Log
		if err := d.store.GetLog(i, &entry); err != nil {
			return nil, err
		}
		if entry.Type == raft.LogConfiguration {
			return raft.DecodeConfiguration(entry.Data).Servers, nil
		}
	}
	return newest.Configuration.Servers, nil
}
