package node

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/nodename"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/ledger"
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
	d.SlowWriteMS = n.ledger.SlowDisk().Milliseconds()
	if h.WriteError != nil {
		d.WriteError = h.WriteError.Error()
	}
	if c := h.Copy; c != nil {
		d.Copy = &api.DataDirCopy{LastUsed: c.LastUsed, Found: c.Found}
	}
	return d
}

// storeNameInterval is how often a node that is joining checks whether it is a member.
const storeNameInterval = time.Second

// storeName records the node's name once the ledger lists it. A mistyped name is therefore not stored.
func (n *Node) storeName(ctx context.Context) {
	isSelf := func(s ledger.Server) bool { return s.Node == n.name && s.Disk == n.disk }
	for {
		if servers, _ := n.ledger.Servers(); slices.ContainsFunc(servers, isSelf) {
			break
		}
		if !pause.For(ctx, storeNameInterval) {
			return
		}
	}
	if err := nodename.Store(n.cfg.File.Node.DataDir, n.name); err != nil {
		n.log.Warn("cannot store the node's name in its data directory", "error", err)
	}
}
