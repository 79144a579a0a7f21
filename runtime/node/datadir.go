package node

import (
	"context"
	"path/filepath"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/datadir"
)

// openMonitor starts checking the ledger's disk. The ledger has created the directory.
func (n *Node) openMonitor(context.Context) error {
	n.monitor = datadir.StartMonitor(filepath.Join(n.cfg.File.Node.DataDir, "raft"), n.log)
	n.onStop(n.monitor.Close)
	return nil
}

// dataDir describes the data directory as of its latest check.
func (n *Node) dataDir() *api.DataDir {
	h := n.monitor.Health()
	d := &api.DataDir{Path: n.cfg.File.Node.DataDir, FreeBytes: h.Free, TotalBytes: h.Total}
	if h.WriteError != nil {
		d.WriteError = h.WriteError.Error()
	}
	if c := h.Copy; c != nil {
		d.Copy = &api.DataDirCopy{LastUsed: c.LastUsed, Found: c.Found}
	}
	return d
}
