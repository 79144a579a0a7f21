// Package netns injects process, disk and network faults into a five-node cluster. Each node
// runs in its own network namespace behind a veth pair, and a real FTP server is both source and
// destination. The checker relies only on the server's log and the delivered files.
//
// The test binary re-executes itself in new network and mount namespaces, so everything it
// creates disappears with it and it cannot affect the machine. This requires root, Linux, and
// the programs ip, tc and bridge (Debian: iproute2). Without them the test prints a warning and
// is skipped, or fails if FAIRLEAD_REQUIRE_NETNS=1, as in CI.
//
// Network faults use only standard kernel features, not netem. A bfifo queue with no capacity
// drops all outgoing packets, an htb class directs traffic for selected addresses to such a
// queue, and the slow link is a frame relay in this process.
//
//	FAIRLEAD_SEED=n          repeats a run's random choices
//	CHAOS_ROUNDS=n           number of random faults after the fixed ones
//	FAIRLEAD_BIN=dir         directory of the binaries, instead of bin/
package netns
