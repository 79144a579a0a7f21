package alerts

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	// With less than fullBelow bytes free, a disk counts as full: the next ledger write may fail.
	fullBelow = 1 << 20
	// Space is low with less than lowBelow bytes free, or a tenth of the disk if that is smaller.
	lowBelow = 1 << 30
)

// unwritable explains why a node cannot write its ledger. The title is empty if it can.
func unwritable(n *api.NodeStatus) (title, detail string) {
	switch d := n.DataDir; {
	case d == nil:
	case d.TotalBytes > 0 && d.FreeBytes < fullBelow:
		return "the disk of node " + n.Name + " is full", "data_dir " + d.Path
	case d.WriteError != "":
		return "node " + n.Name + " cannot write to its disk", "data_dir " + d.Path + ": " + d.WriteError
	}
	return "", ""
}

// UnwritableVoters describes the voters that cannot write their ledger, and why. It returns an empty
// string if there are none.
func UnwritableVoters(s *api.Status) string {
	var reasons []string
	for i := range s.Nodes {
		if title, detail := unwritable(&s.Nodes[i]); title != "" && s.Nodes[i].Voter {
			reasons = append(reasons, title+" ("+detail+")")
		}
	}
	return strings.Join(reasons, "; ")
}

// slowDiskAction is the remedy for disks that are too slow.
const slowDiskAction = "find what else loads the disk or the machine, or move data_dir to a faster disk"

// SlowVoters describes the voters with slow disks if they explain a lost quorum: a majority responds,
// but the leader or too many others are slow. Otherwise it returns an empty string.
func SlowVoters(s *api.Status) string {
	var reasons []string
	fast := 0
	slowLeader := false
	for _, n := range s.Nodes {
		switch {
		case !n.Voter || n.DataDir == nil:
		case n.DataDir.SlowWriteMS == 0:
			fast++
		default:
			reasons = append(reasons, fmt.Sprintf("the disk of node %s is too slow (data_dir %s)", n.Name, n.DataDir.Path))
			slowLeader = slowLeader || n.Name == s.Cluster.Leader
		}
	}
	majority := len(s.Cluster.Voters)/2 + 1
	if fast+len(reasons) < majority || fast >= majority && !slowLeader {
		return ""
	}
	return strings.Join(reasons, "; ")
}

// drainAdvice returns a clause that suggests moving a node's hosts to a better disk, or "" if they cannot move.
func (l *list) drainAdvice(n *api.NodeStatus, better string) string {
	if len(l.s.Nodes) == 1 || !l.s.Cluster.Quorum {
		return ""
	}
	return "; if another member's disk " + better + ", move the hosts there with `fairlead node drain " + n.Name + "`"
}

// dataDir adds the alerts about a node's data directory.
func (l *list) dataDir(n *api.NodeStatus) {
	d := n.DataDir
	if d == nil {
		return
	}
	of := subject{"node", n.Name}
	if title, detail := unwritable(n); title != "" {
		l.add(of, alert{
			typ: typeDiskUnwritable, id: "disk full", title: title, cause: "writes to its ledger and queues can fail (" + detail + ")",
			action: "free up space or repair the file system, and the node recovers automatically" + l.drainAdvice(n, "works"),
		})
	} else if d.FreeBytes < min(lowBelow, d.TotalBytes/10) {
		l.add(of, alert{
			typ: typeDiskLow, id: "disk space", title: fmt.Sprintf("node %s has only %d MiB of disk space left", n.Name, d.FreeBytes>>20),
			cause:  "the disk with data_dir " + d.Path + " is almost full",
			action: "free up space; the node stops working when the disk is full",
		})
	}
	if d.SlowWriteMS > 0 {
		l.add(of, alert{
			typ: typeDiskSlow, id: "disk slow", title: "the disk of node " + n.Name + " is too slow",
			cause:  fmt.Sprintf("ledger writes to data_dir %s take %d ms, which puts leases at risk", d.Path, d.SlowWriteMS),
			action: slowDiskAction + l.drainAdvice(n, "is fast"),
		})
	}
	if c := d.Copy; c != nil && c.Alert {
		l.addNeedingQuorum(of, alert{
			typ: typeDataDirCopied, id: "copy", since: &c.Found, title: "node " + n.Name + " runs on a copy of its data directory",
			cause: "the copy is from " + dateTime(&c.LastUsed, l.zone) + "; if the cluster ran after that, later deployments and commands are lost, " +
				"and items that are still at their source are delivered again",
			action: "check the destinations for duplicates, then clear this alert", command: uncordonCommand + " " + n.Name,
		}, "check the destinations for duplicates, and clear this alert after quorum is restored")
	}
}
