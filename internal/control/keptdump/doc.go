// Package keptdump is the part of a backup that has the content on the nodes' own disks; see package kept.
// A [Collector] fetches it from all nodes, and [Read] returns it for a restore.
//
// A backup has the queues' dump, this dump, and a ledgerpb.Backup. Each record is framed as a protobuf
// field, so release 0.5.0 skips this dump and restores the rest.
package keptdump
