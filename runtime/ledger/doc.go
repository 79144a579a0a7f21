// Package ledger is the cluster's replicated state: deployments, nodes, ownership and the
// fates of items. It guarantees that a committed command stays committed and is applied in
// the same order on every node. [Machine] defines the commands; [Ledger] replicates them
// with hashicorp/raft. Callers decide who proposes which command, and when.
//
// # Design decisions
//
//   - Only an operator ends a suspension. If a new intent ended it, a retried intent that arrived
//     late would resume the item by accident.
//   - A batch of fate changes is rejected as a whole. If one change is illegal, the owner splits the
//     batch and retries, so that the others still commit.
//   - A group that is removed and deployed again starts its epochs at the ledger index, so that
//     batches from before the removal are rejected.
//   - A location changes groups only after its old owner commits Yield, so two groups never act for it.
//
// # Workarounds for hashicorp/raft
//
// Package internal/raftfix has those that only wrap the transport. These need the ledger itself:
//
//   - raft-boltdb does not build with this version of raft, so store.go has its own log store.
//   - A leadership transfer can hang forever (hashicorp/raft#696, open as of 1.8.0), so transfer.go
//     implements it.
//   - A leader that commits nothing, has diverged or has a slow disk stays in office, so another node
//     starts an election (progress.go, resign.go).
//   - A restarted node has only its last snapshot until it finds a leader, so replay.go applies the
//     entries that it knows to be committed.
//   - Timeouts ignore a request's size, which makes a slow link look dead, so chunking.go splits
//     commands over 256 KiB.
package ledger
