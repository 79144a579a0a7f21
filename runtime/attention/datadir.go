package attention

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	// A disk is full below fullBelow, where the ledger's next write may fail.
	fullBelow = 1 << 20
	// Space is low below lowBelow, or below a tenth of a smaller disk.
	lowBelow = 1 << 30
)

// unwritable says why a node cannot write its ledger; empty if it can.
func unwritable(n *api.NodeStatus) string {
	switch d := n.DataDir; {
	case d == nil:
		return ""
	case d.TotalBytes > 0 && d.FreeBytes < fullBelow:
		return fmt.Sprintf("the disk of node %s is full (data_dir %s)", n.Name, d.Path)
	case d.WriteError != "":
		return fmt.Sprintf("node %s cannot write to its disk (data_dir %s: %s)", n.Name, d.Path, d.WriteError)
	}
	return ""
}

// UnwritableVoters names the voters that cannot write their ledger, with the reasons; empty if
// there are none.
func UnwritableVoters(s *api.Status) string {
	var reasons []string
	for i := range s.Nodes {
		if why := unwritable(&s.Nodes[i]); why != "" && s.Nodes[i].Voter {
			reasons = append(reasons, why)
		}
	}
	return strings.Join(reasons, "; ")
}

// dataDir adds the alerts about a node's data directory.
func (l *list) dataDir(n *api.NodeStatus) {
	d := n.DataDir
	if d == nil {
		return
	}
	if why := unwritable(n); why != "" {
		l.add(line{kind: "node", name: n.Name, about: "disk full"}, "%s: free up space or repair the file system; the node then recovers automatically", why)
	} else if d.FreeBytes < min(lowBelow, d.TotalBytes/10) {
		l.add(line{kind: "node", name: n.Name, about: "disk space"},
			"node %s has only %d MiB of disk space left (data_dir %s): free up space; the node stops working when the disk is full", n.Name, d.FreeBytes>>20, d.Path)
	}
	if c := d.Copy; c != nil && c.Alert {
		of := line{kind: "node", name: n.Name, about: "copy", order: "fairlead node resume " + n.Name, since: &c.Found}
		l.add(of, "node %s runs on a copy of its data directory from %s: if the cluster ran after that, later deployments and commands are lost, "+
			"and items that are still at their source are delivered again; check the destinations, then clear this alert: %s", n.Name, Local(&c.LastUsed), of.order)
	}
}
