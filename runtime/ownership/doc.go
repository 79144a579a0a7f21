// Package ownership answers for the rule that at any instant at most one node
// acts for a group. It has two parts: the [Coordinator], which the ledger's
// leader runs, and the [LeaseHolder], which every node runs.
//
// # The argument
//
// Why no two nodes act for a group at the same time:
//
//  1. A node acts only between the moment its own replica has applied "the group
//     is owned by this incarnation under this epoch" and the end of its lease, or
//     its own Release, whichever comes first ([LeaseHolder]).
//  2. A lease ends at the time its request was sent plus the TTL that its grant names, on
//     the boot clock of the node ([Lease]). It is extended only after the grant was
//     committed, and never shortened.
//  3. An owner changes in four ways. Release is said by the owner itself, after it
//     has stopped acting. Expire is said by the leader, when the longest lease of that
//     incarnation that may still run (4), × 1.1, has passed on its own clock since it
//     applied the incarnation's last grant. Expire with a proof passes on the word of the
//     incarnation's guardian (7). Register under the same lock shows that nothing of the
//     earlier incarnation is left (8).
//  4. A grant was committed after it was asked for, so the lease it extended ended at
//     the latest its TTL after the commit, on the node's clock. The leader applied it
//     after the commit, and waited longer by the tenth that two clocks may differ. The
//     last grant need not have the longest TTL: see "A change of the TTL". So when Expire
//     is proposed, every lease of the incarnation is over.
//  5. No grant can slip in between: one loop on the leader proposes both grants
//     and expiries and waits for each; a new leader first applies everything that
//     was committed before it (barrier) and counts from then, never from what an
//     earlier leader saw; and an Expire names the grant it knows of, so that the
//     state machine refuses it if there is a later one.
//  6. After Expire the incarnation is refused every grant and every fate. It
//     stops what it runs and comes back as a new incarnation.
//  7. The proof is a secret of which the ledger has the SHA-256 from the
//     registration on. Only the guardian knows it, the parent of the runtime and the
//     reaper of all its descendants, and it tells it only when the kernel has no
//     descendant left to report. The state machine checks the proof, so it does not
//     matter who brings it, or how often.
//  8. The lock is a flock on a file of the data directory. Its open file is
//     inherited by every process of the incarnation, and the kernel releases it when
//     the last of them is gone. Its name in the ledger holds the machine's boot and
//     the file's identity: the same name cannot be held elsewhere. A registration
//     that is repeated or late does not pass for a newer one: it carries the index
//     that its node had seen, and is refused if the node has registered since.
//  9. A node does not release a group while one of its processes may still change
//     something: it keeps the group and its lease until the process has ended
//     ([Work]). A process that survives SIGKILL is blocked in the kernel. It runs no
//     instruction of its own any more; only the system call that it is in may still
//     end, such as a write to a network share that does not answer. A process that
//     was only reading can do no harm, and does not hold the group. If the lease ends
//     meanwhile, others take the group by (4), and the call is the one effect that
//     had left the process before it was frozen.
//
// # A change of the TTL
//
// The TTL follows from the cluster's profile, which is a setting in the ledger and changes
// while everything runs. There is no common instant of the change: each lease lasts as long
// as its own grant says, and (4) needs only a bound for all leases of one incarnation.
//
//   - The state machine keeps that bound, [ledger.LongestLease]. A grant with a longer TTL
//     raises it in the entry that grants the lease. A grant with a shorter TTL does not
//     lower it, because the lease of before runs on.
//   - It falls when a grant says that all leases up to an earlier entry have ended. The
//     leader says so when the longest lease of any incarnation, × 1.1, has passed on its own
//     clock since it had applied that entry, for the reason in (4).
//   - An Expire says how long its leader has waited, and the state machine refuses less than
//     the bound × 1.1. So neither a leader that has not seen the latest grant nor one that goes
//     by another profile can expire an incarnation too early.
//
// The bound is part of the state, so a snapshot has it, and a new leader has it when it has
// applied everything that was committed before it (5). A node that was away during the change
// holds the lease that its last grant named, and the bound covers it. Which profile a node's file
// names has no influence.
//
// A short TTL has to outlast an election all the same, or each change of leader stops every
// handler. That is no matter of safety, and [CoordinatorConfig.Lease] answers for it.
//
// While nodes of a version before 4 of the ledger take part, the profile cannot change. The TTL is
// then that of the configuration, on every node: a request names it, and a leader with
// another one refuses it ([ErrUnfit]), unless nothing was ever deployed. Before version 3 neither requests nor grants need to
// name a TTL, and (2) and (3) rest on the configurations being the same.
//
// # What else holds
//
// A node that may act must also know what it acts by. It does not ask for a lease while its
// replica lacks an entry that was committed several TTLs ago, and the leader refuses one to
// a node whose replica differs from the others' ([ErrDiverged]). Neither is needed for (1) to
// (9): they keep a node from going on with old or wrong fates, and from not hearing orders.
//
// What this cannot exclude is one effect that had left the process before it was
// frozen; docs/guarantees.md says what happens to it.
package ownership
