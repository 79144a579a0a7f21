// Package queueserver supervises the node's queue server, a separate program that stores queues
// on this node's disk and replicates them to other nodes.
//
// The package starts and restarts the program, sends it its settings and the addresses of its
// peers, and reports its state. The server belongs to the node, not to a host. It keeps running
// when the lease is lost, because the queue servers have their own quorum.
//
// Only the program handles messages. Secrets are passed through its standard input, and never
// appear in its arguments, environment or log.
package queueserver
