// Package natsstore has everything that Fairlead knows about the NATS server's files and private
// names. Other packages use only the server's public API. That API cannot:
//
//   - list the streams or the peers of a stopped server (store.go, peers.go)
//   - open one replica of a stream without its cluster (replica.go)
//   - list a consumer's unacknowledged messages (consumer.go)
//   - compute the ID of a server that is offline (peers.go)
//   - verify a store, or keep the intact part of a damaged one (blocks.go, scan.go, check.go, gaps.go, seal.go, salvage.go)
//   - recover a stream whose replicas all lost their last blocks in a power cut (raft.go, unsynced.go, tombstone.go)
//   - change the Raft timing (elections.go)
//
// TestLibraryVersionWasReviewed fails when the library changes. The package does not import the
// server, so that the node's program does not contain it.
package natsstore
