// Package integration tests real node processes against real FTP, POP3 and queue servers. The
// tests kill and freeze nodes, compare inputs with outputs, and use the servers' logs to
// determine which node was active at each moment.
//
// All suites start nodes with internal/testkit/testcluster and wait with internal/testkit/await. Tests run in
// parallel with each other and with other packages, so they use no fixed ports or paths outside
// their own namespaces.
//
// Run `make` to build the binaries and `make servers` to install the servers first.
package integration
