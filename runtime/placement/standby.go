package placement

import "slices"

// Standbys returns, by group name, the node that would take over each owned group if only
// its owner failed. Groups that no other node could take over are omitted.
func Standbys(c Cluster) map[string]Decision {
	ds := make(map[string]Decision, len(c.Groups))
	for _, n := range c.Nodes {
		owned := map[string]bool{}
		for i := range c.Groups {
			if c.Groups[i].Owner == n.Name {
				owned[c.Groups[i].Name] = true
			}
		}
		if len(owned) == 0 {
			continue
		}
		// A node's groups are placed together, so each adds to the load that the next one sees.
		for _, d := range Place(c.without(n.Name)) {
			if owned[d.Group] && d.Node != "" {
				ds[d.Group] = d
			}
		}
	}
	return ds
}

// without returns the cluster just after a node has failed.
func (c Cluster) without(node string) Cluster {
	c.Nodes = slices.DeleteFunc(slices.Clone(c.Nodes), func(n Node) bool { return n.Name == node })
	c.Groups = slices.Clone(c.Groups)
	for i := range c.Groups {
		if c.Groups[i].Owner == node {
			c.Groups[i].Owner = ""
		}
	}
	return c
}
