package config

// IsStandalone reports whether the node closes its gossip and cluster ports to all other nodes. A tls
// section overrides cluster.standalone, because it shows that the node is meant to have peers.
func (n *Node) IsStandalone() bool {
	return n.Cluster.Standalone && !n.TLS.Enabled() && !n.TLS.Insecure
}

func (c *nodeCheck) standalone() {
	if cluster := c.node.Cluster; c.node.IsStandalone() && (cluster.BootstrapExpect != 1 || len(cluster.Join) > 0) {
		c.errorf(keyPath{"cluster", "standalone"}, "remove it, or use `fairlead cluster init` and `fairlead cluster join`",
			"blocks other nodes, but join or bootstrap_expect requires them")
	}
}
