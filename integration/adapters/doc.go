// Package adapters tests nodes against real file, mail, queue and object servers. The tests kill and
// freeze nodes, compare inputs with outputs, and use the servers' logs to determine which node was
// active at each moment.
//
// A test belongs here if it needs a server from integration/servers and no other suite covers its
// subject. Tests of an adapter without a node are in plugins.
package adapters
