package config

import (
	"net"
	"slices"
)

// queuePort is the default port of queue_server.listen.
const queuePort = "7949"

// queueServer validates the queue_server section and applies its defaults.
func (c *nodeCheck) queueServer() {
	q := &c.node.QueueServer
	at := func(key string) keyPath { return keyPath{"queue_server", key} }
	if !q.Enabled {
		// The addresses belong here even if the cluster's settings enable the server.
		if (q.Servers != 0 || q.MaxBytes != 0) && !c.isSuspect(at("enabled")) {
			c.warnf(keyPath{"queue_server"}, "set enabled: true, or remove the section", "has no effect without enabled: true, here or in the cluster settings")
		}
		return
	}
	if q.Servers == 0 {
		q.Servers = c.node.Cluster.BootstrapExpect
	}
	if q.MaxBytes == 0 {
		q.MaxBytes = DefaultQueueBytes
	}
	if q.Servers == 2 {
		c.errorf(at("servers"), "set servers: 3 and run a queue server on a third node, which may be a witness, or set servers: 1 and run only one", "cannot be 2: losing either server would stop all queues")
	}
	c.queueListen(at("listen"))
	if l := c.node.Listen; q.ClientListen != "" {
		if _, _, ok := c.address(at("client_listen"), q.ClientListen); ok && slices.Contains([]string{q.Listen, l.Gossip, l.Cluster, l.HTTP}, q.ClientListen) {
			c.errorf(at("client_listen"), "choose another port", "%s is already used by another listener of this node", quoted(q.ClientListen))
		}
	}
}

func (c *nodeCheck) queueListen(p keyPath) {
	q, l := &c.node.QueueServer, c.node.Listen
	if q.Listen == "" {
		if c.isSuspect(keyPath{"listen", "cluster"}) {
			return
		}
		host, _, _ := net.SplitHostPort(l.Cluster) // already validated
		q.Listen = net.JoinHostPort(host, queuePort)
	}
	host, port, ok := c.address(p, q.Listen)
	noHost := host == "" && !c.node.advertises()
	switch {
	case !ok || q.Servers == 1:
	case noHost || port == "0":
		c.errorf(p, "use an address of this machine that the other nodes can reach, such as 10.0.0.11:"+queuePort, "%s cannot be advertised to other nodes", quoted(q.Listen))
	case q.Listen == l.Gossip || q.Listen == l.Cluster || q.Listen == l.HTTP:
		c.errorf(p, "choose another port", "%s is already used in the listen section", quoted(q.Listen))
	case loopback(q.Listen) && !loopback(l.Cluster):
		c.errorf(p, "use an address of this machine that the other nodes can reach", "%s is a loopback address while listen.cluster (%s) is not", quoted(q.Listen), l.Cluster)
	case !loopback(q.Listen) && !c.node.TLS.Enabled() && !c.node.TLS.Insecure && !c.isSuspect(keyPath{"tls"}):
		c.errorf(p, "add tls: {ca: ..., cert: ..., key: ...}, or use a loopback address", "%s can be reached from other machines, and there is no tls section", quoted(q.Listen))
	}
}
