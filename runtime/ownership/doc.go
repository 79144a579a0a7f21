// Package ownership guarantees that at any instant at most one node acts for a group. It has two
// parts: the [Coordinator], which runs on the ledger's leader, and the [LeaseHolder], which runs
// on every node.
//
// # Safety argument
//
// No two nodes act for a group at the same time, for these reasons:
//
//  1. A node starts acting for a group only after its own replica has applied "this
//     incarnation owns the group under this epoch". It stops before its lease expires or it
//     proposes Release, whichever comes first ([LeaseHolder]).
//  2. A lease expires at the time its request was sent plus the TTL in its grant, measured on
//     the node's boot clock ([Lease]). It is extended only after the grant is committed, and
//     it is never shortened.
//  3. A group loses its owner in one of four ways. The owner proposes Release after it has
//     stopped acting. Or the leader proposes Expire, once 1.1 times the incarnation's longest
//     possibly valid lease (4) has passed on the leader's clock since it applied the
//     incarnation's last grant. Or the leader proposes Expire with a proof of death from the
//     incarnation's guardian (7). Or a new incarnation registers with the same lock, which
//     proves that all processes of the earlier one have exited (8).
//  4. A grant is committed after it was requested, so on the node's clock its lease expires no
//     later than one TTL after the commit. The leader applies the grant after the commit, and
//     waits an extra 10% to allow for the difference in clock rates. The last grant does not
//     necessarily have the longest TTL: see "Changing the TTL". So by the time Expire is
//     proposed, all of the incarnation's leases have expired.
//  5. No grant can slip in between. A single loop on the leader proposes both grants and
//     expiries, and waits for each. A new leader first applies everything that was committed
//     before its election (a barrier) and measures time from that point, never from an earlier
//     leader's observations. And an Expire identifies the last grant that the leader knows of,
//     so the state machine rejects it if there is a later one.
//  6. After Expire, the incarnation gets no further grants and cannot commit any fate. It stops
//     its work and registers as a new incarnation.
//  7. The proof of death is a secret whose SHA-256 is stored in the ledger at registration.
//     Only the guardian knows the secret. The guardian is the runtime's parent and the reaper
//     of all its descendants, and it reveals the secret only when the kernel reports that no
//     descendant is left. The state machine verifies the proof, so it does not matter which
//     node submits it, or how often.
//  8. The lock is a flock on a file in the data directory. Every process of the incarnation
//     inherits the open file, and the kernel releases the lock when the last of them exits.
//     The lock's ID in the ledger covers the machine's boot ID and the file's identity, so the
//     same ID cannot be held anywhere else. A duplicate or delayed registration cannot be
//     mistaken for a newer one: it carries the last index that its node had applied, and is
//     rejected if the node has registered since.
//  9. A node does not release a group while one of the group's processes may still change
//     something. It keeps the group and its lease until the process has exited ([Work]). A
//     process that survives SIGKILL is blocked in the kernel and executes no more instructions
//     of its own. Only its current system call may still complete, such as a write to an
//     unresponsive network share. A process that was only reading is harmless and does not
//     delay the release. If the lease expires in the meantime, another node takes over the
//     group under (4), and that system call is the one late effect described under "Limits".
//
// # One run per epoch
//
// Work starts from the fates in its replica, so they must be complete and final. The entry that
// starts an epoch ensures both: it follows every earlier commit, and fences those still in flight.
// Work that was killed because a renewal came late therefore never continues under its epoch. Once
// the lease is back, the node releases the group to itself.
//
// # Changing the TTL
//
// The TTL comes from the cluster's profile, which is a setting in the ledger and can change
// while the cluster is running. The change does not take effect everywhere at the same instant.
// Each lease has the TTL of its own grant, and (4) only needs an upper bound on all leases of one
// incarnation.
//
//   - The state machine maintains that bound, [ledger.LongestLease]. A grant with a longer TTL
//     raises it in the same entry. A grant with a shorter TTL does not lower it, because the
//     previous lease is still valid.
//   - The bound is lowered when a grant states that all leases up to an earlier entry have
//     expired. The leader states this once 1.1 times the longest lease of any incarnation has
//     passed on its own clock since it applied that entry, by the reasoning in (4).
//   - An Expire includes how long the leader has waited, and the state machine rejects anything
//     less than 1.1 times the bound. So a leader cannot expire an incarnation too early, even if
//     it has missed the latest grant or uses a different profile.
//
// The bound is part of the state, so it is included in snapshots, and a new leader has it once it
// has applied everything that was committed before its election (5). A node that was unreachable
// during the change holds the lease from its last grant, which the bound covers. The profile in a
// node's file has no effect.
//
// A short TTL must still outlast an election, or every leader change would stop every handler.
// That affects availability, not safety, and is the responsibility of [CoordinatorConfig.Lease].
//
// The profile cannot change while the cluster includes nodes from before ledger version 4. Every
// node then uses the TTL from its configuration. Each request includes that TTL, and a leader with
// a different one rejects the request ([ErrUnfit]), unless nothing has ever been deployed. Before
// version 3, neither requests nor grants have to include a TTL, so (2) and (3) depend on all nodes
// having the same configuration.
//
// # Replica health
//
// A node that acts also needs a correct, current replica. It stops requesting leases while its
// replica lacks an entry that was committed several TTLs ago, and the leader denies leases to a
// node whose replica has diverged from the others ([ErrDiverged]). Neither rule is needed for (1)
// to (9). They prevent a node from working with stale or wrong fates, and from missing operator
// commands.
//
// # Limits
//
// The argument cannot rule out one late effect: an operation that had already left a process
// before the process was frozen. See docs/reference/delivery.md for how that case is handled.
//
// # Availability
//
//   - In every profile, a lease lasts at least five Raft heartbeats.
//   - Placement considers only nodes that have renewed under the current leader, to skip those that
//     died with the old one. A takeover cannot wait for renewals, so a new leader also accepts any
//     node that responds to Raft.
//   - Every possible owner checks a host's dependencies all the time. Trying each node in turn would
//     slow takeovers, and a shared server's outage would exhaust the failover limit.
//   - A warm standby is launched but not configured. That saves the launch time during a takeover,
//     and without endpoints it cannot act early.
//   - A node whose processes have waited 15 seconds to start is overloaded. It is quarantined, and
//     gradually hands the waiting groups to other nodes.
//   - Quarantine and failover limits never cause an outage. A flapping node still gets groups that no
//     other node can take, and a host with only one possible owner is retried there with backoff.
package ownership
