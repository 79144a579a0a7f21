// Package soak runs traffic through a three-node cluster for the duration in FAIRLEAD_SOAK, such
// as 30m. It checks that nothing is lost or duplicated, and that memory, goroutines, file
// descriptors and the spool do not grow.
//
// Files and queue messages flow at a steady rate between in-process servers that have occasional
// outages, and an owner is killed every few minutes. Growth detection is a pure function of the
// samples, and its unit test always runs.
//
// TestJournalLasts delivers 250,000 messages through kills and power cuts, replaces every node, and
// restores a backup. Each export must then match what has arrived. It needs root.
//
// Run `make` first to build the binaries. TestSoak is skipped unless FAIRLEAD_SOAK is set,
// because it is too slow for CI.
package soak
