// Package raftfix works around defects and gaps in hashicorp/raft, mostly by wrapping its
// transport. It knows nothing about the commands that raft replicates. The layers are:
//
//	raft ─▶ Transport ─▶ requestFilter, candidacy ─▶ Network ─▶ raft.NetworkTransport ─▶ handshakeLayer
//
// [Wrap] adds these workarounds to any transport, including a simulated one:
//
//   - The heartbeat fast path races with the main loop, so replicas can diverge
//     (hashicorp/raft#695). Heartbeats are queued, and those that change nothing are answered
//     directly (heartbeat.go).
//   - A follower can commit entries that it does not share with the leader. The commit index is
//     capped at the request's last entry (commitindex.go).
//   - A follower rejects entries that are sent again right after its snapshot, and never catches up.
//     They are checked against the snapshot (snapshotboundary.go).
//   - A server obeys every request to start an election. It now declines if the sender is a former
//     leader, or if it is unfit to lead (filter.go).
//   - There is no API to start an election, stay out of one, or check that the main loop runs.
//     [Transport] sends requests to the local raft, and withholds pre-vote requests (candidacy.go).
//   - The followers' progress is not exposed. [Contacts] records it from their responses.
//
// [Network] adds these to real connections:
//
//   - A pipeline can hang after one failed write (hashicorp/raft#612). It is closed at the first
//     failure (pipeline.go).
//   - Followers learn of commits late, which delays takeovers. The leader announces them
//     (announce.go).
//   - Requests identify neither their cluster nor their recipient. Each connection starts with a
//     handshake (handshake.go).
//   - Timeouts ignore request size, so a slow link looks dead. Requests are limited by bytes, and
//     timeouts apply only to idle connections (slowlink.go).
//
// Two workarounds are independent of the transport:
//
//   - A leader that commits nothing stays in office (hashicorp/raft#503). [StallDetector] reports
//     when it should resign.
//   - An entry's future may never complete after a shutdown. [Await] ends the wait.
//
// Workarounds that depend on the ledger's files, commands or proposals are in package ledger: the
// log store, the repair of an interrupted bootstrap, the splitting of large commands, resigning,
// and the transfer of leadership (hashicorp/raft#696) or of the only vote.
package raftfix
