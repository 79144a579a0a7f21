// Package crash kills a node, or one of its adapter processes, at every step of a delivery, and
// checks that each item reaches its destination exactly once.
//
// The node under test is the test binary, re-executed. It runs runtime/node with the built
// adapters as child processes. When the exchange reaches a given step for the Nth time, the node
// sends SIGKILL to itself or to a child before anything else happens. Servers, sources and
// destinations run in the test process and outlive the node.
//
// The tests fail if a crash at any step loses or duplicates an item, for every pair of adapters
// that can probe or deduplicate. power_test.go repeats the crashes as power cuts, which also lose
// unsynced writes, and needs root.
// For more multi-node tests, see integration/adapters, integration/cluster and integration/netns.
//
// Run `make` first to build the adapters.
package crash
