package main

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/nodename"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// storeLedgerName stores the node's name in a data directory that lacks it, such as one from 0.5.0 or
// earlier. It reports whether the node file must be loaded again. The directory must be locked.
func storeLedgerName(cfg *config.Node) (stored bool) {
	dir := cfg.Node.DataDir
	if nodename.Stored(dir) != "" {
		return false
	}
	names, _ := ledger.NodeNames(dir) // the caller opens the ledger next, and reports any error
	if len(names) == 0 || slices.Contains(names, cfg.Node.Name) {
		return false // the node stores its name when it runs
	}
	return nodename.Store(dir, names[len(names)-1]) == nil
}
